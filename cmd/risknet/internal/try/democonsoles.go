package try

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/console/merchants"
	"github.com/risknet/risknet/jobs/demostory"
)

const acquirerProfile = "member-1"

// openConsoles starts a console each for the acquirer, the hub and the auditor, and the acquirer's
// desk. It prints their links and the first commands to try, and serves them until ctx is done.
func openConsoles(ctx context.Context, out io.Writer, profiles map[string]string, nodes int) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	group, ctx := errgroup.WithContext(ctx)
	names := merchants.Config{File: filepath.Join(filepath.Dir(profiles[acquirerProfile]), "merchants.csv")}
	if err := os.WriteFile(names.File, demostory.MerchantTable(cli.IsChineseLocale()), 0o600); err != nil {
		return err
	}
	links := map[string]string{}
	for _, console := range []demoConsole{{acquirerProfile, names}, {profile: "hub"}, {profile: "auditor"}} {
		link, serve, err := console.open(ctx, profiles[console.profile])
		if err != nil {
			return err
		}
		links[console.profile] = link
		group.Go(serve)
	}
	deskAddress, serveDesk, err := newDemoDesk(ctx, profiles[acquirerProfile], names)
	if err != nil {
		return err
	}
	group.Go(serveDesk)
	program, err := os.Executable() // even the temporary program of "go run" lasts as long as the demo
	if err != nil {
		return err
	}
	commands, err := sharingCommands(program, profiles, nodes)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "\n   %s\n   %s: %s\n   %s: %s\n   %s: %s\n\n%s: %s\n\n%s",
		cli.Tr("Other roles to explore later (each console link works in only one browser)"),
		cli.Tr("{demo console}hub"), links["hub"],
		cli.Tr("{demo console}auditor"), links["auditor"],
		cli.Tr("the acquirer's desk, for a team"), deskAddress,
		cli.Tr("See what the network did for the acquirer"), links[acquirerProfile], commands)
	return group.Wait()
}

type demoConsole struct {
	profile string
	names   merchants.Config // without a file, merchants have no names
}

// open returns the link to the console, and a function that serves it until ctx is done.
func (d demoConsole) open(ctx context.Context, path string) (link string, serve func() error, err error) {
	profile, err := client.LoadProfile(path)
	if err != nil {
		return "", nil, err
	}
	c, err := client.Dial(profile, "")
	if err != nil {
		return "", nil, err
	}
	context.AfterFunc(ctx, c.Close)
	var table *merchants.Table
	if d.names.File != "" {
		table = &merchants.Table{}
		if _, err := (&merchants.File{Config: d.names, Tokens: c, Table: table}).Refresh(ctx); err != nil {
			return "", nil, err
		}
	}
	server, listener, err := shared.NewConsole(ctx, c, path)
	if err != nil {
		return "", nil, err
	}
	server.MarkDemo()
	server.SetMerchants(table)
	return server.Link(""), func() error { return server.Serve(ctx, listener) }, nil
}
