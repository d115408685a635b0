package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/risk"
)

// isChineseLocale reports whether the locale is Chinese. The locale never affects JSON output or the first
// line of an error.
func isChineseLocale() bool {
	for _, name := range []string{"LC_ALL", "LC_MESSAGES", "LANG"} {
		if value := os.Getenv(name); value != "" {
			return strings.HasPrefix(value, "zh")
		}
	}
	return false
}

// inLocale returns the text in the user's language, falling back to English if chineseText is
// empty.
func inLocale(english, chineseText string) string {
	if chineseText != "" && isChineseLocale() {
		return chineseText
	}
	return english
}

// headerInLocale returns the table header in the user's language.
func headerInLocale(english, chineseHeader table.Row) table.Row {
	if isChineseLocale() {
		return chineseHeader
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

// errorInChinese returns the translation to print below an English error, or "" if there is none.
func errorInChinese(cmd *cobra.Command, err error, isUsageError bool) string {
	translation := bilingual.Chinese(err)
	refusedErr, isRefused := errors.AsType[*client.RefusedError](err)
	callErr, isCallError := errors.AsType[*client.CallError](err)
	switch {
	case errors.Is(err, context.Canceled):
		return "已中断"
	case translation != "":
		return translation
	case isUsageError:
		return usageInChinese(cmd, err.Error())
	case isRefused:
		return "网络拒绝了该命令：" + client.RefusalInChinese(refusedErr.Receipt.Result)
	case isCallError:
		return client.CallInChinese(callErr)
	case errors.Is(err, os.ErrNotExist):
		return "文件不存在：请检查文件名和当前目录"
	case errors.Is(err, os.ErrPermission):
		return "没有访问该文件的权限"
	}
	return ""
}
