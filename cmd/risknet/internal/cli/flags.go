package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// Percentage is a share of all payments, stored in millionths. As a flag value, it is written like
// "3%".
type Percentage uint32

func (p *Percentage) String() string { return explain.FormatMillionths(uint32(*p)) }
func (p *Percentage) Type() string   { return "percent" }

func (p *Percentage) Set(text string) error {
	millionths, isValid := usecase.ParsePercent(text)
	if !isValid || !strings.ContainsAny(text, "%％") { // without the sign, 0.03 could mean 3%
		return problem.Errorf("must be above %s and at most %s, with up to 4 decimals, such as %s", "0%", "100%", "3%")
	}
	*p = Percentage(millionths)
	return nil
}

// KindFlag adds the flag --kind, with shell completion. A kind is a type of identifier, such as
// card or phone.
func KindFlag(cmd *cobra.Command, usage string) *string {
	var names []string
	for _, kind := range risk.AllKinds() {
		names = append(names, kind.String())
	}
	value := cmd.Flags().String("kind", "", usage+": "+strings.Join(names, ", "))
	_ = cmd.RegisterFlagCompletionFunc("kind", cobra.FixedCompletions(names, cobra.ShellCompDirectiveNoFileComp))
	return value
}

func ParseKind(text string) (risk.Kind, error) {
	if text == "" {
		return 0, Usagef("kind: required; add --kind")
	}
	kind, err := risk.ParseKind(text)
	if err != nil {
		return 0, problem.Usage.Wrap(err)
	}
	return kind, nil
}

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

// WrapIntegerFlags wraps every integer flag of cmd and its subcommands in a decimalFlag.
func WrapIntegerFlags(cmd *cobra.Command) {
	wrap := func(f *pflag.Flag) {
		if typeName := f.Value.Type(); strings.HasPrefix(typeName, "int") || strings.HasPrefix(typeName, "uint") {
			f.Value = decimalFlag{f.Value}
		}
	}
	cmd.LocalFlags().VisitAll(wrap)
	for _, child := range cmd.Commands() {
		WrapIntegerFlags(child)
	}
}
