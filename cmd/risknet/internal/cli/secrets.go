package cli

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/risknet/risknet/internal/i18n"
)

// AskPassphrase reads from the terminal, even if standard input is a pipe. It returns nil without a terminal.
func AskPassphrase(ctx context.Context, prompt i18n.Text) ([]byte, error) {
	terminal := os.Stdin
	if tty, err := os.Open("/dev/tty"); err == nil {
		defer tty.Close()
		terminal = tty
	}
	descriptor := int(terminal.Fd())
	state, err := term.GetState(descriptor)
	if err != nil || !IsTerminal(os.Stderr) {
		return nil, nil
	}
	defer hideBar()()
	Printf(os.Stderr, "%s", prompt)
	defer fmt.Fprintln(os.Stderr)
	typed := make(chan []byte, 1)
	go func() {
		passphrase, _ := term.ReadPassword(descriptor)
		typed <- append([]byte{}, passphrase...)
	}()
	select {
	case passphrase := <-typed:
		return passphrase, nil
	case <-ctx.Done():
		return nil, errors.Join(ctx.Err(), term.Restore(descriptor, state))
	}
}

// AddFingerprintFlag adds the flag that [VerifyFingerprint] reads.
func AddFingerprintFlag(cmd *cobra.Command) {
	cmd.Flags().String("fingerprint", "", "the 32 `digits` that the file's sender has told you on the phone (default: ask)")
}

// VerifyFingerprint passes the flag's value to verify, or else what the user types.
func VerifyFingerprint(cmd *cobra.Command, verify func(typed string) error) (err error) {
	typed, _ := cmd.Flags().GetString("fingerprint")
	if typed == "" && !IsTerminal(os.Stdin) {
		return Usagef("fingerprint: required; call the sender at a phone number that you already know, and pass the digits with --fingerprint")
	}
	if typed == "" {
		if typed, err = askLine(cmd, "%s", Tr("Call the sender at a phone number that you already know, then enter the fingerprint: ")); err != nil {
			return err
		}
	}
	return verify(typed)
}
