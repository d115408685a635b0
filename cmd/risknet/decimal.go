package main

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// decimalFlag wraps an integer flag so that it accepts leading zeros, as in the code 08 or the
// amount 000000050000. By default, pflag would parse these as octal.
type decimalFlag struct{ pflag.Value }

func (d decimalFlag) Set(text string) error {
	digits := strings.TrimLeft(text, "0")
	if digits == "" || strings.Trim(digits, "0123456789") != "" { // zero, or a number in another notation
		return d.Value.Set(text)
	}
	return d.Value.Set(digits)
}

// wrapIntegerFlags wraps every integer flag of cmd and its subcommands in a decimalFlag.
func wrapIntegerFlags(cmd *cobra.Command) {
	wrap := func(f *pflag.Flag) {
		if typeName := f.Value.Type(); strings.HasPrefix(typeName, "int") || strings.HasPrefix(typeName, "uint") {
			f.Value = decimalFlag{f.Value}
		}
	}
	cmd.LocalFlags().VisitAll(wrap)
	for _, child := range cmd.Commands() {
		wrapIntegerFlags(child)
	}
}
