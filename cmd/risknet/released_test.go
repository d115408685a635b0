package main

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/desk"
	"github.com/risknet/risknet/console/desk/signin"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
)

// releasedFiles returns the contents of the named file for every release, keyed by path. Each
// subdirectory of released/ lists the commands, settings and other public names of one release.
func releasedFiles(t *testing.T, name string) map[string]string {
	t.Helper()
	files, err := filepath.Glob("../../testnet/released/*/" + name)
	if err != nil || len(files) == 0 {
		t.Fatalf("no release has a %s: %v", name, err)
	}
	texts := map[string]string{}
	for _, path := range files {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		texts[path] = string(text)
	}
	return texts
}

func splitLines(text string) []string { return strings.Split(strings.TrimSpace(text), "\n") }

// removedOnPurpose lists the released names that were removed. The changelog gives the upgrade step for each.
var removedOnPurpose = []string{
	// These worked only below protocol 8, where only the raise and repairs can be signed.
	"risknet list undo --as-errors bool",
	"undo_as_errors",
	// A trial had this only if a rule would start with empty counters, which no rule does now.
	"cold_starts",
	// An import had this only if it sent a list of paid subjects without a confirmation, which none does now.
	"entry",
	// This was a prefix in the source, not a metric.
	"risknet_own_",
	// Only siblings called these. They now exchange the count log.
	"/risknet.v1.Siblings/FollowPayments",
	"/risknet.v1.Siblings/ListCounters",
	// A backtest had this only if its counters had evicted payments, which they never do now.
	"counts_too_low",
}

// requiredNames returns the lines of a released file that must still exist.
func requiredNames(text string) []string {
	return slices.DeleteFunc(splitLines(text), func(line string) bool { return slices.Contains(removedOnPurpose, line) })
}

func TestReleasedCommandsAndFlagsStillExist(t *testing.T) {
	for path, text := range releasedFiles(t, "commands.txt") {
		for _, problem := range findIncompatibilities(newRootCommand(), requiredNames(text)) {
			t.Errorf("%s\n(%s)", problem, path)
		}
	}
}

func TestChangedFlagIsDetected(t *testing.T) {
	const path = "risknet list import"
	for name, test := range map[string]struct {
		change func(*pflag.Flag) *pflag.Flag
		want   string
	}{
		"a removed flag":           {func(*pflag.Flag) *pflag.Flag { return nil }, path + " --kind is gone"},
		"a flag of another type":   {func(f *pflag.Flag) *pflag.Flag { f.Value = durationFlagValue(); return f }, path + " --kind now takes duration, but took string in the release"},
		"a newly required flag":    {func(f *pflag.Flag) *pflag.Flag { f.Annotations = requiredAnnotation; return f }, path + " --kind is required and was not"},
		"no change, so no problem": {func(f *pflag.Flag) *pflag.Flag { return f }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			root := newRootCommand()
			released := listCommands(root)
			cmd, _, err := root.Find([]string{"list", "import"})
			if err != nil {
				t.Fatal(err)
			}
			var flags []*pflag.Flag
			cmd.Flags().VisitAll(func(f *pflag.Flag) { flags = append(flags, f) })
			cmd.ResetFlags()
			for _, f := range flags {
				if f.Name == "kind" {
					f = test.change(f)
				}
				if f != nil {
					cmd.Flags().AddFlag(f)
				}
			}
			if got := strings.Join(findIncompatibilities(root, released), "\n"); !strings.HasPrefix(got, test.want) || test.want == "" && got != "" || strings.Contains(got, "\n") {
				t.Errorf("got problem %q, want prefix %q", got, test.want)
			}
		})
	}
}

func TestRemovedCommandIsDetected(t *testing.T) {
	root := newRootCommand()
	released := listCommands(root)
	cmd, _, err := root.Find([]string{"list", "import"})
	if err != nil {
		t.Fatal(err)
	}
	cmd.Use = "load FILE"
	if got := findIncompatibilities(root, released); len(got) != 1 || !strings.Contains(got[0], "risknet list import is gone") {
		t.Errorf("after the command was renamed, the problems are %q", got)
	}
	cmd.Aliases = []string{"import"}
	if got := findIncompatibilities(root, released); len(got) > 0 {
		t.Errorf("with the old name as an alias: %q", got)
	}
}

func durationFlagValue() pflag.Value {
	var flags pflag.FlagSet
	flags.Duration("duration", 0, "")
	return flags.Lookup("duration").Value
}

var requiredAnnotation = map[string][]string{cobra.BashCompOneRequiredFlag: {"true"}}

// listCommands returns one line per command, alias and flag, such as "risknet list import --kind
// string".
func listCommands(cmd *cobra.Command) []string {
	list := []string{cmd.CommandPath()}
	for _, alias := range cmd.Aliases {
		list = append(list, strings.TrimSuffix(cmd.CommandPath(), cmd.Name())+alias)
	}
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		line := cmd.CommandPath() + " --" + f.Name
		if f.Shorthand != "" {
			line += " -" + f.Shorthand
		}
		line += " " + f.Value.Type()
		if f.Annotations[cobra.BashCompOneRequiredFlag] != nil {
			line += " required"
		}
		list = append(list, line)
	})
	for _, child := range cmd.Commands() {
		list = append(list, listCommands(child)...)
	}
	return list
}

// findIncompatibilities describes the commands and flags of an earlier release that no longer work.
func findIncompatibilities(root *cobra.Command, released []string) (problems []string) {
	wasRequired := map[string]bool{} // flags that were required in the release
	var missingPath string
	for _, line := range released {
		path, flag, isFlag := strings.Cut(line, " --")
		if path == missingPath {
			continue
		}
		cmd, rest, err := root.Find(strings.Fields(path)[1:])
		if err != nil || len(rest) > 0 {
			missingPath = path
			problems = append(problems, path+" is gone, but scripts call it: keep the name as an alias")
			continue
		}
		if !isFlag {
			continue
		}
		words := strings.Fields(flag)
		wasRequired[path+" --"+words[0]] = words[len(words)-1] == "required"
		if problem := flagIncompatibility(cmd.Flag(words[0]), words); problem != "" {
			problems = append(problems, path+" --"+words[0]+" "+problem)
		}
	}
	for _, line := range listCommands(root) {
		path, flag, isFlag := strings.Cut(line, " --")
		name, _, _ := strings.Cut(flag, " ")
		if isFlag && strings.HasSuffix(flag, " required") && slices.Contains(released, path) && !wasRequired[path+" --"+name] {
			problems = append(problems, path+" --"+name+" is required and was not: give it a default, because existing scripts omit it")
		}
	}
	return problems
}

// flagIncompatibility compares a flag with its description in an earlier release, and describes any
// change that would break scripts. It returns "" if there is none. words holds the fields of the
// description "NAME [-SHORTHAND] TYPE [required]".
func flagIncompatibility(f *pflag.Flag, words []string) string {
	if f == nil {
		return "is gone and scripts use it: keep it beside its successor"
	}
	shorthand, typeName := "", words[1]
	if strings.HasPrefix(typeName, "-") {
		shorthand, typeName = typeName[1:], words[2]
	}
	if f.Value.Type() != typeName {
		return fmt.Sprintf("now takes %s, but took %s in the release: keep it, and add a flag of another name", f.Value.Type(), typeName)
	}
	if shorthand != "" && f.Shorthand != shorthand {
		return "is not -" + shorthand + " any more: keep the shorthand"
	}
	return ""
}

// configLoaders maps each file of settings to the function that reads it.
var configLoaders = map[string]func(path string) (any, error){
	"node.yaml":    func(path string) (any, error) { return config.Load(path) },
	"profile.yaml": func(path string) (any, error) { return client.LoadProfile(path) },
	"desk.yaml":    func(path string) (any, error) { return desk.LoadConfig(path) },
}

// A renamed setting must still work under its old name.
func TestKeysOfReleasedFilesStillHaveAnEffect(t *testing.T) {
	for name, load := range configLoaders {
		for releasedPath := range releasedFiles(t, name) {
			settings := readYAML(t, releasedPath)
			path := filepath.Join(t.TempDir(), name)
			fullConfig, err := load(settings.write(t, path))
			if err != nil {
				t.Errorf("%s is not read any more: %v; keep the old key beside its successor", releasedPath, err)
				continue
			}
			for _, key := range settings.keys() {
				withoutKey := maps.Clone(settings)
				delete(withoutKey, key)
				if config, err := load(withoutKey.write(t, path)); err == nil && reflect.DeepEqual(fullConfig, config) {
					t.Errorf("%s: %s does nothing any more; let it set what its successor sets", releasedPath, key)
				}
			}
		}
	}
}

func TestReleasedSettingsCanComeFromTheEnvironment(t *testing.T) {
	for releasedPath := range releasedFiles(t, "node.yaml") {
		settings := readYAML(t, releasedPath)
		path := settings.write(t, filepath.Join(t.TempDir(), "node.yaml"))
		for key, value := range settings {
			if list, ok := value.([]any); ok {
				value = list[0]
			}
			t.Setenv("RISKNET_NODE_"+strings.ToUpper(strings.ReplaceAll(key, ".", "_")), fmt.Sprint(value))
		}
		if _, err := config.Load(path); err != nil {
			t.Errorf("%v; the settings of %s must still work", err, releasedPath)
		}
	}
}

func TestReleasedNamesStillExist(t *testing.T) {
	for file, current := range publicNames(t) {
		for path, text := range releasedFiles(t, file) {
			for _, line := range requiredNames(text) {
				if !slices.Contains(current, line) {
					t.Errorf("%s was removed, but other programs depend on it: keep it beside its successor (%s)", line, path)
				}
			}
		}
	}
}

// publicNames returns the names that other programs use: routes, metrics and JSON fields.
func publicNames(t *testing.T) map[string][]string {
	return map[string][]string{
		"routes.txt":      routeNames(),
		"desk-routes.txt": deskRouteNames(),
		"metrics.txt":     findInSource(t, `"(risknet_[a-z0-9_]+)"`),
		"json.txt":        append(findInSource(t, `json:"([a-z0-9_]+)`), findInSource(t, `labelled\("([a-z0-9_]+)", (?:Always|IfSet),`)...), // from struct tags, and from the package "fields"
	}
}

// routeNames returns a node's gRPC methods and HTTP patterns. A test in package node verifies the
// list against the registered routes.
func routeNames() (list []string) {
	for _, p := range node.Permissions() {
		if strings.Contains(p.Door, "/") { // Door is the method or route that p guards
			list = append(list, p.Door)
		}
	}
	slices.Sort(list)
	return list
}

// deskRouteNames returns the desk's routes that other programs are configured with, each after the name
// of its port. A test in package released sends the frozen ones to a running desk.
func deskRouteNames() []string {
	list := []string{
		"people GET " + signin.CallbackPath,
		"probes GET /livez", "probes GET /metrics", "probes GET /readyz",
		"programs GET /openapi.json",
	}
	for _, method := range apiv1.Desk_ServiceDesc.Methods {
		list = append(list, "programs POST /"+apiv1.Desk_ServiceDesc.ServiceName+"/"+method.MethodName)
	}
	return list
}

// findInSource returns the distinct first submatches of pattern in the product's source files.
func findInSource(t *testing.T, pattern string) (list []string) {
	t.Helper()
	re := regexp.MustCompile(pattern)
	err := filepath.WalkDir("../..", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && slices.Contains([]string{".git", "bench", "released", "testnet", "tools"}, entry.Name()) {
			return filepath.SkipDir
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.HasSuffix(path, ".pb.go") {
			return nil
		}
		text, err := os.ReadFile(path)
		for _, match := range re.FindAllSubmatch(text, -1) {
			list = append(list, string(match[1]))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// TestFreeze writes the reference files for the tests above. The script testnet/released/freeze runs it.
func TestFreeze(t *testing.T) {
	dir := os.Getenv("RISKNET_FREEZE")
	if dir == "" {
		t.Skip("run testnet/released/freeze to record a release")
	}
	namesByFile := publicNames(t)
	namesByFile["commands.txt"] = listCommands(newRootCommand())
	for name, list := range namesByFile {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(strings.Join(list, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	configs := map[string]any{"node.yaml": config.Default(), "profile.yaml": client.Profile{}, "desk.yaml": desk.DefaultConfig()}
	for name, config := range configs {
		settings := yamlFile{}
		setNonDefaults(t, settings, "", reflect.ValueOf(config))
		settings.write(t, filepath.Join(dir, name))
		// Loading creates folders beside the file, so it gets a copy.
		path := settings.write(t, filepath.Join(t.TempDir(), name))
		if _, err := configLoaders[name](path); err != nil {
			t.Errorf("%v; add a valid value to specialValues", err)
		}
	}
}

// specialValues holds valid values for settings with a restricted format.
var specialValues = map[string]any{
	"id": strings.Repeat("1", 32), "reporter": strings.Repeat("2", 32), "network": strings.Repeat("3", 64),
	"stale.advice": "deny", "log.level": "debug", "log.format": "json", "endpoint": "127.0.0.1:1", "http": "127.0.0.1:2",
	"listen.raft": "127.0.0.1:1", "listen.api": "127.0.0.1:2", "listen.http": "127.0.0.1:3", "listen.redis": "127.0.0.1:4", "listen.probe": "127.0.0.1:5",
	"words.currency": []string{"XQQ"}, "words.country": []string{"XQ"}, "decisions.keep_allowed": "2h", "decisions.allowed": 1000,
	"response_codes.allow": "A1", "response_codes.observe": "A2", "response_codes.step_up": "A3", "response_codes.limit": "A4",
	"response_codes.delay_settlement": "A5", "response_codes.hold_funds": "A6", "response_codes.deny": "A7",
	"probes": "127.0.0.1:1", "people.listen": "127.0.0.1:2", "programs.listen": "127.0.0.1:3",
	"people.url": "https://desk.example", "people.oidc.issuer": "https://provider.example",
	"merchants.code": "0102", "webhook.body": `{"text": "{{text}}"}`, "webhook.language": "zh-CN",
	"programs.allow": []map[string]any{{"name": "cases", "daily_limit": 1}},
}

// setNonDefaults sets every configuration key to a non-default value.
func setNonDefaults(t *testing.T, settings yamlFile, prefix string, v reflect.Value) {
	for i := range v.NumField() {
		key, _, _ := strings.Cut(prefix+v.Type().Field(i).Tag.Get("yaml"), ",")
		value, ok := specialValues[key]
		switch field := v.Field(i); {
		case !field.CanInterface():
			continue
		case ok:
		case field.Kind() == reflect.Struct:
			setNonDefaults(t, settings, key+".", field)
			continue
		case field.Type() == reflect.TypeFor[time.Duration]():
			value = (time.Duration(field.Int()) + time.Second).String()
		case field.CanInt():
			value = field.Int() + 1
		case field.CanUint():
			value = field.Uint() + 1
		case field.Kind() == reflect.Bool:
			value = !field.Bool()
		case field.Kind() == reflect.String:
			value = "some-" + strings.ReplaceAll(key, ".", "-")
		case field.Type() == reflect.TypeFor[[]string]():
			value = []string{key}
		default:
			t.Fatalf("%s: add a value for it to setNonDefaults, of type %s", key, field.Type())
		}
		settings[key] = value
	}
}
