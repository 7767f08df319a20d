name: ignored
services:
  db:
    image: db:$INNER-$OUTER
    build: {target: db}
    environment: [INNER]
    env_file: db.env
    volumes: ["data:/data", "./init:/init"]
volumes: {data: }
