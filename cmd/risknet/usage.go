package main

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/rules"
)

// usageError is an error in the command line. It makes the program exit with status 2.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

func usagef(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

// bilingualUsage returns a usageError with an English and a Chinese text.
func bilingualUsage(chinese, english string, args ...any) error {
	return usageError{bilingual.Errorf(chinese, english, args...)}
}

// flagError rewrites cobra's flag errors as usage errors that tell the user how to proceed.
func flagError(cmd *cobra.Command, err error) error {
	if invalidErr, ok := errors.AsType[*pflag.InvalidValueError](err); ok && invalidErr.GetFlag() != nil {
		switch invalidErr.GetFlag().Value.(type) {
		case *durationValue, *periodValue, *percentage:
			return usagef("%s: %w; see %s --help", invalidErr.GetFlag().Name, errors.Unwrap(invalidErr), cmd.CommandPath())
		}
		switch invalidErr.GetFlag().Value.Type() {
		case "int", "int64", "uint16", "uint32", "uint64":
			if name := invalidErr.GetFlag().Name; cmd.Flags().Lookup(name+"-decimal") != nil && !errors.Is(err, strconv.ErrRange) {
				return bilingualUsage("--%[1]s 以分为单位，须为整数，不能是 %[2]q；以元为单位的金额请用 --%[1]s-decimal",
					"%[1]s: must be a whole number, and is %[2]q; it is in minor units, such as fen. For an amount in yuan, use --%[1]s-decimal", name, invalidErr.GetValue())
			}
			problem := "must be a whole number"
			if errors.Is(err, strconv.ErrRange) {
				problem = "must be a smaller number"
			}
			return bilingualUsage("--%[1]s 须为整数且不能过大，不能是 %[3]q", "%[1]s: %[2]s, and is %[3]q; see %[4]s --help", invalidErr.GetFlag().Name, problem, invalidErr.GetValue(), cmd.CommandPath())
		}
	}
	if unknownErr, ok := errors.AsType[*pflag.NotExistError](err); ok {
		return bilingualUsage("没有名为 %[3]s 的参数：全部参数见 %[2]s --help", "%[1]v; see %[2]s --help", err, cmd.CommandPath(), unknownErr.GetSpecifiedName())
	}
	if valueErr, ok := errors.AsType[*pflag.ValueRequiredError](err); ok {
		return bilingualUsage("参数 %[3]s 缺少取值：用法见 %[2]s --help", "%[1]v; see %[2]s --help", err, cmd.CommandPath(), valueErr.GetSpecifiedName())
	}
	return usagef("%v; see %s --help", err, cmd.CommandPath())
}

// missingFlagsError returns an error that lists the missing required flags, if any. It replaces
// cobra's message.
func missingFlagsError(cmd *cobra.Command) error {
	var missing []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if required := f.Annotations[cobra.BashCompOneRequiredFlag]; len(required) > 0 && required[0] == "true" && !f.Changed {
			missing = append(missing, f.Name)
		}
	})
	switch len(missing) {
	case 0:
		return nil
	case 1:
		return bilingualUsage("缺少参数：请用 --%[1]s 指定；用法见 %[3]s --help", "%[1]s: is missing; name it with --%[2]s", missing[0], missing[0], cmd.CommandPath())
	}
	return bilingualUsage("缺少参数：请用 --%[3]s 指定；用法见 %[4]s --help", "%[1]s: are missing; name them with --%[2]s",
		strings.Join(missing, ", "), strings.Join(missing, " and --"), strings.Join(missing, " 和 --"), cmd.CommandPath())
}

// exclusiveFlagsError returns an error if mutually exclusive flags are set. It replaces cobra's
// message.
func exclusiveFlagsError(cmd *cobra.Command) (err error) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		for _, group := range f.Annotations["cobra_annotation_mutually_exclusive"] {
			var used []string
			for name := range strings.FieldsSeq(group) {
				if other := cmd.Flags().Lookup(name); other != nil && other.Changed {
					used = append(used, name)
				}
			}
			if len(used) > 1 {
				err = bilingualUsage("参数 %s 不能同时使用，请只保留一个", "%s: cannot be used together; give only one of them", strings.Join(used, ", "))
			}
		}
	})
	return err
}

// missingChoiceError returns an error if a command needs one flag of a group, and none is set. It
// replaces cobra's message.
func missingChoiceError(cmd *cobra.Command) (err error) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		for _, group := range f.Annotations["cobra_annotation_one_required"] {
			names := strings.Fields(group)
			if slices.ContainsFunc(names, cmd.Flags().Changed) {
				continue
			}
			last := len(names) - 1
			err = bilingualUsage("请使用以下参数之一：--%[4]s；用法见 %[5]s --help", "%[1]s: one of them is required; add --%[2]s or --%[3]s",
				strings.Join(names, ", "), strings.Join(names[:last], ", --"), names[last], strings.Join(names, "、--"), cmd.CommandPath())
		}
	})
	return err
}

// explainArguments replaces cobra's errors about the number of arguments, for cmd and all its
// subcommands.
func explainArguments(cmd *cobra.Command) {
	if validate := cmd.Args; validate != nil {
		cmd.Args = func(cmd *cobra.Command, args []string) error {
			err := validate(cmd, args)
			if _, isUsageError := errors.AsType[usageError](err); err == nil || isUsageError {
				return err
			}
			if cmd.HasSubCommands() && strings.HasPrefix(err.Error(), "unknown command") {
				return err // unknownCommandError rewords it
			}
			return argumentCountError(cmd, args, validate)
		}
	}
	for _, child := range cmd.Commands() {
		explainArguments(child)
	}
}

// argumentCountError returns an error that names the first surplus argument or the first missing
// one. validate has refused args. If it accepts fewer of them, there are too many.
func argumentCountError(cmd *cobra.Command, args []string, validate cobra.PositionalArgs) error {
	usage, _, _ := strings.Cut(cmd.UseLine(), " [flags]")
	for count, surplus := range slices.Backward(args) {
		switch {
		case validate(cmd, args[:count]) != nil:
		case count == 0:
			return bilingualUsage("多了参数 %q，正确写法：%s", "%q is not expected here; usage: %s", surplus, usage)
		default:
			return bilingualUsage("多了参数 %[1]q（最多 %[4]d 个），正确写法：%[3]s", "%[1]q is not expected here, because the command takes at most %[2]s; usage: %[3]s",
				surplus, countText(count, "argument"), usage, count)
		}
	}
	if names := requiredArguments(cmd.Use); len(args) < len(names) {
		return bilingualUsage("缺少参数 %s，正确写法：%s", "the argument %s is missing; usage: %s", names[len(args)], usage)
	}
	return bilingualUsage("缺少参数，正确写法：%s", "an argument is missing; usage: %s", usage)
}

// flagOrOptionalPart matches the parts of a usage line that are not required arguments: a flag
// with its value, a part in brackets, and the dots that mean repetition.
var flagOrOptionalPart = regexp.MustCompile(`\{?--\S+( [^-\s]\S*)?|\[[^]]*\]|\.\.\.|…`)

// requiredArguments returns the names of the required arguments in a usage line, such as FILE in
// "import --kind KIND FILE". If the line has several forms, it reads the first.
func requiredArguments(use string) []string {
	firstForm, _, _ := strings.Cut(use, " | ")
	return strings.Fields(flagOrOptionalPart.ReplaceAllString(firstForm, ""))[1:]
}

// unknownCommandError replaces cobra's error for an unknown command. It returns any other error
// unchanged.
func unknownCommandError(root *cobra.Command, err error) error {
	text, isUnknown := strings.CutPrefix(err.Error(), "unknown command ")
	quoted, quoteErr := strconv.QuotedPrefix(text)
	if !isUnknown || quoteErr != nil {
		return err
	}
	var names []string
	for _, cmd := range root.Commands() {
		names = append(names, cmd.Name())
	}
	word, _ := strconv.Unquote(quoted)
	suggestion := rules.Suggest(word, names)
	if suggestion == "" {
		return bilingualUsage("没有 %s 这个命令：全部命令见 risknet --help", "%s is not a command; see risknet --help", quoted)
	}
	_, name, _ := strings.Cut(suggestion, "did you mean ")
	return bilingualUsage("没有 %[1]s 这个命令，是否想用 %[3]s？", "%[1]s is not a command%[2]s", quoted, suggestion, strings.Trim(name, `"?`))
}

// lacksUnit reports whether a duration is a bare number without a unit such as h or d.
func lacksUnit(text string) bool {
	_, err := strconv.ParseUint(text, 10, 64)
	return err == nil && text != "0"
}

// translateMissingUnit adds a Chinese text to err, an error about a duration without a unit.
func translateMissingUnit(text string, err error) error {
	return bilingual.Errorf("时长缺少单位：请写成 %[2]sd（天）、%[2]sh（小时）等", "%[1]w", err, text)
}

// usageInChinese returns a Chinese summary of a usage error, with a pointer to the help.
func usageInChinese(cmd *cobra.Command, text string) string {
	help := "用法见 " + cmd.CommandPath() + " --help"
	field, problem, hasField := strings.Cut(text, ": ")
	isMissing := strings.HasPrefix(problem, "is missing") || strings.HasPrefix(problem, "are missing")
	switch {
	case hasField && isMissing:
		return "缺少参数：请用 --" + strings.ReplaceAll(field, ", ", " 和 --") + " 指定；" + help
	case hasField && !strings.Contains(field, " "):
		return "参数 " + field + " 有误：" + help
	}
	return "命令写法有误：" + help
}
