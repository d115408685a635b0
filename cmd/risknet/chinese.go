package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// localeName returns the locale for messages, such as zh_CN.UTF-8.
func localeName() string {
	return cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_MESSAGES"), os.Getenv("LANG"))
}

// isChineseLocale reports whether the locale is Chinese. The locale never affects JSON output, or the first
// line of an error in a pipe.
func isChineseLocale() bool { return strings.HasPrefix(localeName(), "zh") }

// isUTF8Locale reports whether the terminal can show the Chinese that this program prints.
func isUTF8Locale() bool {
	name := cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_CTYPE"), localeName())
	return strings.Contains(strings.ReplaceAll(strings.ToLower(name), "-", ""), "utf8")
}

// outputFlag is --output of the running command.
var outputFlag *pflag.Flag

// tr returns a text of the catalogue in the user's language; see [i18n.Textf]. If the output is for a
// program, all texts but errors are English, so that no translation can get into JSON.
func tr(english string, args ...any) string {
	isForProgram := outputFlag != nil && outputFlag.Value.String() != "human"
	text := i18n.Textf(english, args...)
	if onText != nil {
		onText(text)
	}
	return text.In(isChineseLocale() && !isForProgram, nil)
}

// onText is set by tests, to see each text and error that is shown.
var onText func(i18n.Text)

// columns returns the header of a table in the user's language.
func columns(titles ...string) table.Row {
	header := make(table.Row, len(titles))
	for i, title := range titles {
		header[i] = tr("{column}" + title)
	}
	return header
}

// inLocale chooses from a pair of texts that a node or a code table provides. It falls back to English
// if chineseText is empty.
func inLocale(english, chineseText string) string {
	if chineseText != "" && isChineseLocale() {
		return chineseText
	}
	return english
}

// adviceText returns the name of an advice, such as "deny", in colour. In a Chinese locale, it appends the
// translation.
func adviceText(name string) string {
	if advice, err := risk.ParseAdvice(name); err == nil && isChineseLocale() {
		return fmt.Sprintf("%s（%s）", colourize(name), advice.Chinese())
	}
	return colourize(name)
}

// errorInChinese returns the line to print below an English error.
func errorInChinese(cmd *cobra.Command, err error, isUsageError bool) string {
	return cmp.Or(problem.Chinese(err), summaryInChinese(cmd, err, isUsageError))
}

// errorInChineseAlone returns the text to print in place of the English error. If the catalogue
// lacks the error, it stays English, behind a Chinese sentence.
func errorInChineseAlone(cmd *cobra.Command, err error, isUsageError bool) string {
	if problem.Chinese(err) != "" {
		return problem.ChineseAlone(err)
	}
	return summaryInChinese(cmd, err, isUsageError) + "\n" + errorInEnglish(err)
}

// summaryInChinese names the failed command or the kind of failure, for an error that has no translation.
func summaryInChinese(cmd *cobra.Command, err error, isUsageError bool) string {
	refusedErr, isRefused := errors.AsType[*client.RefusedError](err)
	callErr, isCallError := errors.AsType[*client.CallError](err)
	summary := i18n.Textf("%s has failed", cmd.CommandPath())
	switch field := problem.FieldOf(err); {
	case isUsageError && field != "":
		summary = i18n.Textf("%s is wrong; see %s --help", field, cmd.CommandPath())
	case isUsageError:
		summary = i18n.Textf("the command line is wrong; see %s --help", cmd.CommandPath())
	case isRefused:
		summary = i18n.Textf("the network has refused the command: %s", client.RefusalInChinese(refusedErr.Receipt.Result))
	case isCallError:
		return client.CallInChinese(callErr)
	case errors.Is(err, os.ErrNotExist):
		summary = i18n.Textf("the file does not exist; check its name and the current directory")
	case errors.Is(err, os.ErrPermission):
		summary = i18n.Textf("you may not access the file")
	}
	return summary.Chinese()
}
