jobs:
  backup:
    command: echo "backing up"
    schedule: "0 4 * * *"
