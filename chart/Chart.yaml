apiVersion: v2
name: risknet
description: One node of risknet, or one desk
version: 0.8.0
appVersion: v0.8.0
