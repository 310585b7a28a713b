# Begins with _: read only where a file includes it.
defaults:
  shell: /bin/bash
  timezone: Europe/Berlin
  env_file: common.env
  onPermanentFailure:
    notify:
      webhook: {fromEnvVar: CHAT_URL}
