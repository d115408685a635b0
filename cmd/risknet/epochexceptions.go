package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/explain"
)

// verifyNoExceptionIsLost returns an error if closing the older epoch would end any exceptions. It
// also fails if a node does not answer, unless the node is in ignoredNodes.
//
// An exception is an institution's local override of the advice for an identifier. The identifier
// is stored as a token, a keyed hash. Each epoch has its own key, so the exception stops matching
// when its epoch is closed.
func verifyNoExceptionIsLost(cmd *cobra.Command, c *client.Client, ignoredNodes []string) error {
	answeringNodes, err := explain.VerifyNoExceptionIsLost(cmd.Context(), c, ignoredNodes)
	for _, name := range answeringNodes {
		cli.Note(cmd, "%s is reachable, so --without %s has no effect", name, name)
	}
	for _, name := range ignoredNodes {
		if err == nil && !slices.Contains(answeringNodes, name) {
			cli.Note(cmd, "could not ask %s about its institution's exceptions. Any exceptions that were hashed only with the old key end now. When the node is back, find them with risknet override list and enter them again", name)
		}
	}
	return err
}

// lostExceptionsText says which exceptions may end when an epoch is closed. The sentence is part of
// the confirmation prompt. It is empty if no exception will end.
func lostExceptionsText(acceptsLoss bool, ignoredNodes []string) string {
	switch {
	case acceptsLoss:
		return cli.Tr(" This also ends exceptions that were hashed only with this epoch's key.")
	case len(ignoredNodes) > 0:
		return cli.Tr(" At the institution that runs %s, this also ends exceptions that were hashed only with this epoch's key.", strings.Join(ignoredNodes, ", "))
	}
	return ""
}

// verifyNoListingIsLost returns an error if listings in force are still hashed with the epoch's key.
// Checks would no longer find them once the epoch is closed.
func verifyNoListingIsLost(cmd *cobra.Command, c *client.Client, epoch uint32) error {
	// LoadOpenings reads the hub's file of institution names.
	institutionNames, err := client.LoadOpenings(cli.InstitutionNamesFile(cmd))
	if err != nil {
		return err
	}
	return explain.VerifyNoListingInEpoch(cmd.Context(), c, institutionNames, epoch)
}
