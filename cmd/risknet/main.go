// Command risknet runs the nodes of a network that shares a payment blacklist. It also sends
// queries and commands to the nodes. Its packages handle only flags, output and exit codes:
// internal/root has the map of commands, internal/cli is the kit, and each group of nouns has a
// package beside them. The packages at the top of the module do the work.
//
// Each subcommand runs on the main goroutine. SIGINT and SIGTERM cancel its context.
package main

import (
	"os"
	_ "time/tzdata" // without zone files, Go would ignore TZ and use UTC

	"github.com/risknet/risknet/cmd/risknet/internal/root"
)

func main() { os.Exit(root.Run(os.Args[1:])) }
