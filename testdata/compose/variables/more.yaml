services: {tool: {profiles: [c], env_file: none}, other: {image: i, profiles: [a]}}
