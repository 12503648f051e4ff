apiVersion: v2
name: dgt
description: One node of a dgt network
type: application
version: 0.7.0
appVersion: 0.7.0
# The first version in which a container can sleep before it stops without having a program for that.
kubeVersion: ">=1.30.0-0"
