include:
  - db/db.yaml
  - path: [db/cache.yaml, db/cache-large.yaml]
    project_directory: .
    env_file: db/cache.env
services:
  web: {image: "web:${INNER:-hidden}", depends_on: [db, cache]}
  db: {user: local}
