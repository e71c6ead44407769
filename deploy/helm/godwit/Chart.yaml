apiVersion: v2
name: godwit
description: godwit moves big files in the background; its nodes are one service that goes on when a node dies
type: application
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.30.0-0"
