#!/bin/sh
# Runs before a removal ("remove" in a deb, 0 in an rpm) and before an upgrade, which leaves
# the nodes running. What nodes have written stays in both cases.
set -e
case "$1" in
remove | 0)
	if [ -d /run/systemd/system ]; then
		systemctl stop risknet.service 'risknet@*.service' risknet-desk.service risknet-export.service risknet-report.timer risknet-report.service
	fi
	;;
esac
