package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/internal/problem"
)

// addFormFlags adds a flag for each form field whose FlagUsage is set. If names is not empty, it
// adds only the flags with those names.
func addFormFlags[M any](cmd *cobra.Command, form fields.Form[M], names ...string) {
	for _, f := range form {
		switch {
		case f.FlagUsage == "" || len(names) > 0 && !slices.Contains(names, f.Name):
		case f.Type == "number":
			cmd.Flags().Uint32(f.Name, 0, f.FlagUsage)
		default:
			cmd.Flags().String(f.Name, "", f.FlagUsage)
		}
	}
}

// readFormFlags returns the values of a form's flags, keyed by field name. It omits flags left at
// their default, such as --hours 0.
func readFormFlags[M any](cmd *cobra.Command, form fields.Form[M]) fields.Texts {
	texts := fields.Texts{}
	for _, f := range form {
		if flag := cmd.Flags().Lookup(f.Name); f.FlagUsage != "" && flag != nil && flag.Value.String() != flag.DefValue {
			texts[f.Name] = flag.Value.String()
		}
	}
	return texts
}

// fillableColumns returns the comma-separated names of the fields that a user can supply as table
// columns.
func fillableColumns[M any](form fields.Form[M]) string {
	var names []string
	for _, f := range form {
		if f.EnglishLabel != "" { // fields without a label are not offered to users
			names = append(names, f.Name)
		}
	}
	return strings.Join(names, ", ")
}

// withFlagForField makes a command's errors about a field of the API name the flag that sets the field.
func withFlagForField(cmd *cobra.Command, field, flag string) *cobra.Command {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return problem.Rename(run(cmd, args), field, flag) }
	return cmd
}
