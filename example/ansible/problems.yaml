onProblem:
  notify: {slack: {fromFile: /etc/yacron2/slack-url}}
  fold: true       # send one alert if many hosts have the same problem
  remindAfter: 24h # repeat the alerts that are still open
