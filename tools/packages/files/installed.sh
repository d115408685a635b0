#!/bin/sh
# Runs after the installation and after each upgrade.
set -e
nologin=/usr/sbin/nologin
[ -x "$nologin" ] || nologin=/sbin/nologin
for user in risknet risknet-desk risknet-export risknet-report; do
	if ! getent group "$user" >/dev/null; then
		groupadd --system "$user"
	fi
	if ! getent passwd "$user" >/dev/null; then
		useradd --system --gid "$user" --home-dir "/var/lib/$user" --no-create-home --shell "$nologin" --comment "$user" "$user"
	fi
	if [ ! -d "/var/lib/$user" ]; then
		install -d -m 0750 -o "$user" -g "$user" "/var/lib/$user"
	fi
done
if [ -d /run/systemd/system ]; then
	systemctl daemon-reload
	# If all nodes of a network were restarted at once, as unattended upgrades would do, it
	# would take no reports meanwhile. So their operators say when.
	running=$(systemctl list-units --plain --no-legend --state=running 'risknet.service' 'risknet@*.service' 'risknet-desk.service' 'risknet-export.service' | cut -d ' ' -f 1)
	for unit in $running; do
		echo "$unit goes on with the program that it was started with; when the other nodes are ready: systemctl restart $unit"
	done
fi
