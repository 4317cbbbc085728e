apiVersion: v2
name: distkv
description: One region of a DistKV cluster. Install it once for each region.
type: application
version: 1.1.0
appVersion: 1.1.0
kubeVersion: ">=1.34.0-0"
