apiVersion: v2
name: cluster
description: Silos and the dashboard of Cluster, with optional Redis, PostgreSQL and an S3 server
version: 0.6.0
appVersion: 0.6.0
