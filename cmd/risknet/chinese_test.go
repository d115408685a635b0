package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
)

// chineseFaultsEnv names the file in which the commands of a script record faults of their Chinese.
const chineseFaultsEnv = "TEST_CHINESE_FAULTS"

var formatVerb = regexp.MustCompile(`%[-+#0-9.\[\]]*[a-zA-Z]`)

// alsoRenderInChinese makes a command of a script produce each of its texts in Chinese too, whatever
// its locale is. It records missing translations, and arguments that do not fit, in the named file.
func alsoRenderInChinese(name string) {
	if name == "" {
		return
	}
	record := func(format string, args ...any) {
		file, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		if err != nil {
			panic(err)
		}
		defer file.Close()
		fmt.Fprintf(file, format+"\n", args...)
	}
	i18n.OnMissing = func(key i18n.Key) {
		words := formatVerb.ReplaceAllString(key.English, "")
		if strings.ToLower(words) != strings.ToUpper(words) {
			record("the catalogue lacks %q", key)
		}
	}
	cli.OnText = func(text i18n.Text) {
		if chinese := text.Chinese(); strings.Contains(chinese, "%!") {
			record("the arguments do not fit: %q", chinese)
		}
	}
}

// failOnChineseFaults fails a script at its end if one of its commands has recorded a fault.
func failOnChineseFaults(env *testscript.Env, fail func(args ...any)) {
	name := filepath.Join(env.WorkDir, ".tmp", "chinese-faults")
	env.Setenv(chineseFaultsEnv, name)
	env.Defer(func() {
		if faults, err := os.ReadFile(name); err == nil {
			fail(filepath.Base(env.WorkDir), ":\n", string(faults))
		}
	})
}
