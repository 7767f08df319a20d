services: {cache: {image: "cache:$INNER", volumes: ["./here:/here"]}}
