package root

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
)

// synonyms maps the verbs of other programs to one word for each intention.
var synonyms = map[string]string{
	"ls": "list", "all": "list", "search": "list", "find": "list", "status": "list",
	"get": "show", "view": "show", "describe": "show", "info": "show", "cat": "show", "print": "show",
	"create": "add", "new": "add", "put": "add", "submit": "add", "request": "add",
	"delete": "remove", "del": "remove", "rm": "remove", "cancel": "remove", "revoke": "remove", "end": "remove",
	"update": "edit", "change": "edit", "set": "edit",
	"accept": "approve", "allow": "approve", "grant": "approve",
	"reject": "deny", "refuse": "deny", "decline": "deny",
	"revert": "undo", "rollback": "undo",
	"validate": "check", "verify": "check",
	"serve": "start", "up": "start", "run": "start",
}

// commandsByGuess maps a command that does not exist to the commands that do the job, separated by
// commas. A verb stands for its synonyms too. These are not aliases: they only improve an error.
var commandsByGuess = map[string]string{
	"add":       "list add",
	"remove":    "list lift",
	"show":      "list get, status",
	"ls":        "list find",
	"search":    "list find, decision list",
	"start":     "node run, demo",
	"init":      "network new, testnet up",
	"invite":    "institution request, node invite",
	"whoami":    "status",
	"health":    "status",
	"info":      "status",
	"query":     "check",
	"blacklist": "list",
	"blocklist": "list",
	"block":     "list add",
	"unblock":   "list lift",
	"listing":   "list",
	"listings":  "list",
	"whitelist": "override",
	"allowlist": "override",
	"exception": "override",
	"nodes":     "node list",
	"member":    "institution",
	"members":   "institution",
	"payment":   "decision",
	"payments":  "decision",
	"appeal":    "complaint",
	"cert":      "ca",
	"ledger":    "audit",
	"ui":        "console",
	"web":       "console",
	"dashboard": "console",

	"list list":   "list find",
	"list show":   "list get",
	"list remove": "list lift",
	"list report": "list add",
	"list edit":   "list add",
	"list check":  "list get, check",

	"rules list":    "rules history",
	"rules add":     "rules add, rules publish",
	"rules edit":    "rules add, rules publish",
	"rules remove":  "rules off, rules publish",
	"rules disable": "rules off",
	"rules undo":    "rules rollback",
	"rules check":   "rules lint",
	"rules export":  "rules show",
	"policy list":   "policy show",
	"policy edit":   "policy set",
	"policy undo":   "policy rollback",

	"inbox list":   "inbox tail",
	"inbox show":   "inbox tail",
	"inbox remove": "inbox done",
	"inbox close":  "inbox done",
	"alerts list":  "alerts tail",
	"alerts show":  "alerts tail",

	"report show": "report month",
	"report list": "report month",
	"report add":  "list add, report close",

	"override show":   "override list",
	"override add":    "override put",
	"override edit":   "override put",
	"protect remove":  "protect end",
	"complaint add":   "complaint open",
	"complaint close": "complaint decide",

	"hold show":      "hold list",
	"hold add":       "hold ask",
	"hold approve":   "hold allow",
	"hold deny":      "hold refuse",
	"hold remove":    "hold withdraw, hold release",
	"warning show":   "warning list",
	"warning add":    "warning send",
	"escrow add":     "escrow start, escrow add",
	"escrow remove":  "escrow remove, escrow end",
	"permit add":     "permit ask",
	"permit approve": "permit grant",
	"permit deny":    "permit refuse",
	"permit remove":  "permit revoke",

	"institution show":    "institution list",
	"institution add":     "institution request",
	"institution invite":  "institution request",
	"institution remove":  "institution suspend",
	"institution approve": "institution advance",
	"network list":        "status, cluster status",
	"network show":        "status, cluster status",
	"network invite":      "institution request, node invite",
	"network add":         "network new",

	"node show":      "node list",
	"node start":     "node run",
	"node add":       "node invite, node join",
	"node remove":    "cluster remove",
	"cluster list":   "cluster status",
	"cluster show":   "cluster status",
	"cluster add":    "node invite",
	"cluster join":   "node join",
	"testnet start":  "testnet up",
	"testnet remove": "testnet down",
	"testnet list":   "testnet status",

	"key remove":    "key retire",
	"key add":       "key new, key add",
	"key rotate":    "key add, epoch new",
	"ca add":        "ca new, ca issue",
	"ca remove":     "ca revoke",
	"draft sign":    "sign",
	"draft approve": "sign",
	"audit check":   "audit verify",
	"audit list":    "audit tail",
}

// maxGuesses limits the commands that an error names.
const maxGuesses = 3

// lookupGuess returns the commands for a word that follows prefix, which is empty or a noun with a space.
func lookupGuess(prefix, word string) []string {
	commands := cmp.Or(commandsByGuess[prefix+word], commandsByGuess[prefix+synonyms[word]])
	if commands == "" {
		return nil
	}
	return strings.Split(commands, ", ")
}

// guessCommands returns the commands that an unknown first word may mean. The word may be a verb
// without its noun, or a misspelled noun.
func guessCommands(root *cobra.Command, word string) []string {
	if commands := commandsByGuess[word]; commands != "" {
		return lookupGuess("", word)
	}
	var commands []string
	for _, noun := range root.Commands() {
		if slices.ContainsFunc(noun.Commands(), func(verb *cobra.Command) bool { return verb.Name() == word }) {
			commands = append(commands, noun.Name()+" "+word)
		}
	}
	if len(commands) == 0 {
		commands = lookupGuess("", word)
	}
	if len(commands) == 0 {
		commands = similarSubcommands(root, word)
	}
	return commands[:min(len(commands), maxGuesses)]
}

// similarSubcommands returns the names that begin with word, or else differ from it in at most two
// letters. The shorter the word, the fewer letters may differ.
func similarSubcommands(parent *cobra.Command, word string) []string {
	if word == "" {
		return nil
	}
	for distance := range min(2, (len(word)-1)/2) + 1 {
		parent.SuggestionsMinimumDistance = distance
		if names := parent.SuggestionsFor(word); len(names) > 0 {
			return names
		}
	}
	return nil
}

// guessVerb returns the commands that an unknown verb of a noun may mean.
func guessVerb(noun *cobra.Command, word string) []string {
	prefix := pathBelowRoot(noun) + " "
	if commands := lookupGuess(prefix, word); commands != nil {
		return commands
	}
	var commands []string
	for _, name := range similarSubcommands(noun, cmp.Or(synonyms[word], word)) {
		commands = append(commands, prefix+name)
	}
	return commands[:min(len(commands), maxGuesses)]
}

// explainGuessedVerbs makes each noun below cmd name the right command for an unknown verb. If there
// is none, the noun lists all its verbs.
func explainGuessedVerbs(cmd *cobra.Command) {
	for _, child := range cmd.Commands() {
		explainGuessedVerbs(child)
	}
	if !cli.IsCommandGroup(cmd) {
		return
	}
	listVerbs := cmd.RunE
	cmd.RunE = func(noun *cobra.Command, args []string) error {
		if len(args) == 0 {
			return listVerbs(noun, args)
		}
		commands := guessVerb(noun, args[0])
		if len(commands) == 0 {
			return listVerbs(noun, args)
		}
		return cli.Usagef("%s: %q is not a subcommand; did you mean %s?", noun.Name(), args[0], alternativesText(commands))
	}
}

// alternativesText quotes commands, and joins them with "or".
func alternativesText(commands []string) i18n.Text {
	text := i18n.Textf("%q", commands[0])
	for _, command := range commands[1:] {
		text = i18n.Textf("{commands}%s or %q", text, command)
	}
	return text
}
