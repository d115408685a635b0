package main

import (
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/keys"
	"github.com/risknet/risknet/internal/access/identity"
)

// issueOldCertificate implements the command `issued DAYS OUT` for the test scripts in
// testdata/script. It writes to OUT a certificate for member-1 that was issued DAYS days ago.
func issueOldCertificate() {
	days, err := strconv.Atoi(os.Args[1])
	o := keys.IssueOptions{CA: "net/ca.pem", CAKey: "net/ca.key", Out: os.Args[2],
		Identity: identity.Identity{Role: identity.RoleMember, Institution: "member-1", Name: "member-1"}}
	if err == nil {
		_, err = o.Issue(&cobra.Command{}, time.Now().AddDate(0, 0, -days))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
