apiVersion: v2
name: risknet
description: One node of risknet, or one desk
version: 0.6.0
appVersion: v0.6.0
