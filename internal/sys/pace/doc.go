// Package pace makes the scans that nobody waits for yield to checks. While a node answers checks, all such
// scans together cost about a tenth of a core. They get that share under any load, so they always finish.
//
// The code that starts a scan knows that nobody waits for it, and says so with [Pacer.Scan]. The scan calls
// [Step] for each item. With any other context, the same code runs at full speed.
//
// While checks or Redis lookups arrive, the scans together work for a fifteenth of the time, in slices of 2
// ms. After 100 ms without a check, they run without pauses.
//
// # Paced scans
//
// Each of these scans returns to full speed under its own condition:
//
//   - the periodic verification (disk.verify_every), when it finds damage
//   - loading hints, if it has to start again
//   - counting the listings in force, while the status request that started it is waiting
//   - the hub's hourly scan for suspended listings, when a suspension changes
//   - the daily look-back search, for changed listings, which it handles between its steps
//   - the hourly comparison of merchants with cases, when there is a change to handle
//   - automatic backups, after 30 minutes
//
// Suspected damage ends the pacing of all scans. A scan of the state keeps badger from deleting old data. So
// its pacing also ends after 262,144 written keys, within 256 MiB of disk.reserve, and when the state is
// closed or replaced by a snapshot.
//
// Building the filter, verifying at startup, snapshots and work that a caller has requested are not paced.
// Trials, refusal counts and the search for payments that a rule change releases have their own, shorter
// pauses, because people wait for them.
package pace
