apiVersion: v2
name: terrarium
description: An ensemble of Terrarium, a ZooKeeper-compatible coordination service
version: 0.1.0
kubeVersion: ">=1.28.0-0" # pods have their index as a label
