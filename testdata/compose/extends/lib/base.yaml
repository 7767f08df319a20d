services:
  root: {build: ., env_file: base.env}
  app: {extends: root, ports: [80], volumes: [./base:/base], environment: [ROLE=web]}
  unused: {unknown_key: 1}
