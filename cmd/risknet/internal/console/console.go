// Package console has the commands "risknet console" and "risknet desk", which serve the pages of the
// top-level package of the same name.
package console

import (
	"io"
	"os/exec"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/internal/problem"
)

type consoleJSON struct {
	Link  string   `json:"link"`
	Pages []string `json:"pages"`
}

func NewConsoleCommand() *cobra.Command {
	noBrowser := false
	cmd := &cobra.Command{
		Use:   "console [PATH]",
		Short: "Open the web console to check payments, look up past decisions and monitor the nodes",
		Long: `Opens the console, a web interface in Chinese and English, in your browser. There you can check a
payment, find out why a payment was denied, record its outcome, and see the state of the nodes.

The console uses your profile, and can be reached only from this machine. Identifiers are hashed
on this machine before they are sent. The command prints a link to the console, which works only
once and in one browser. Press Ctrl-C to stop the console.

To open a particular page, pass its PATH. Every page shows its PATH at the bottom, so a
colleague can open the same page in their own console.

JSON: {"link","pages"}, printed at the start. "pages" lists the PATH of each page in the menu.`,
		Example: "  risknet --profile member.yaml console\n  risknet --profile member.yaml console \"decisions?advice=deny\"",
		Args:    cobra.MaximumNArgs(1),
	}
	cmd.Flags().BoolVar(&noBrowser, "no-browser", false, "print the link, but do not open a browser")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		page := ""
		if len(args) > 0 {
			var err error
			if page, err = console.ParsePage(args[0]); err != nil {
				return problem.Usage.Wrap(err)
			}
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			profile, _ := cmd.Flags().GetString("profile")
			server, listener, err := shared.NewConsole(cmd.Context(), c, profile)
			if err != nil {
				return err
			}
			defer listener.Close()
			link := server.Link(page)
			if err := cli.Emit(cmd, consoleJSON{link, server.Pages()}, func(w io.Writer) {
				cli.Printf(w, "The console is open until you press Ctrl-C. This link works once:\n%s\n", link)
			}); err != nil {
				return err
			}
			if !noBrowser {
				if err := openBrowser(link); err != nil {
					cli.Note(cmd, "failed to start a browser (%v); open the link yourself", err)
				}
			}
			return server.Serve(cmd.Context(), listener)
		})
	}
	return cmd
}

// openBrowser opens a link in the default browser without waiting for it.
func openBrowser(link string) error {
	name := "xdg-open"
	args := []string{link}
	switch runtime.GOOS {
	case "windows":
		name = "rundll32"
		args = []string{"url.dll,FileProtocolHandler", link}
	case "darwin":
		name = "open"
	}
	opener := exec.Command(name, args...)
	if err := opener.Start(); err != nil {
		return err
	}
	go func() { _ = opener.Wait() }()
	return nil
}
