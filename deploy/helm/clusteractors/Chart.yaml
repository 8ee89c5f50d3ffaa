apiVersion: v2
name: clusteractors
description: A fleet of ClusterActors, a clustered WebSocket and TCP server for .NET
type: application
version: 0.18.0
appVersion: "0.18.0"
kubeVersion: ">=1.27.0-0"
