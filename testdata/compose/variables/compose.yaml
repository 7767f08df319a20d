services:
  app:
    image: ${UNSET:-${OUTER}}
    profiles: [b, c]
    env_file: [app.env, {path: raw.env, format: raw}, {path: none, required: false}]
    label_file: labels.env
    environment: [2FA_KEY, GIVEN=given, CLEARED, $OUTER=key]
    depends_on: {tool: {condition: service_started, required: false}}
