apiVersion: v2
name: yacron2
description: Cron agents that share a Lease, and start no firing twice
version: 0.13.0
appVersion: "0.13.0"
