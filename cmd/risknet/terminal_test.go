package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"github.com/creack/pty"
)

// endOfInput is Ctrl-D. A command that asks one question too many fails instead of waiting.
const endOfInput = "\x04"

// runTerminal implements the command `terminal PROGRAM ARG...` for the test scripts. It runs the
// program with its standard input and standard error on a terminal. It types its own standard
// input there, and copies all that the terminal shows to its own standard error.
//
// Scripts cannot use testscript's ttyout for this, because testscript closes its terminal when the
// program ends, and loses the lines that it has not read yet.
func runTerminal() {
	err := runOnTerminal(exec.Command(os.Args[1], os.Args[2:]...))
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		os.Exit(exit.ExitCode())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "terminal:", err)
		os.Exit(125) // not an exit code of risknet
	}
}

func runOnTerminal(cmd *exec.Cmd) error {
	user, terminal, err := pty.Open()
	if err != nil {
		return err
	}
	defer user.Close()
	typed := io.MultiReader(os.Stdin, strings.NewReader(endOfInput))
	if _, err := io.Copy(user, typed); err != nil {
		return err
	}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = terminal, os.Stdout, terminal
	if err := cmd.Start(); err != nil {
		return err
	}
	if err := terminal.Close(); err != nil {
		return err
	}
	// The copy ends after the program's last line. Linux reports this end as EIO.
	if _, err := io.Copy(os.Stderr, user); err != nil && !errors.Is(err, syscall.EIO) {
		return err
	}
	return cmd.Wait()
}
