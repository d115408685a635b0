package main

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
)

func init() { cobra.EnableCommandSorting = false } // keep the order of commandMap in the help

// Commands consist of a noun and a verb, as in `risknet hold list`. rolesAnnotation is the key of
// the annotation that lists a verb's user roles, separated by spaces.
const rolesAnnotation = "roles"

// addCommands adds the commands of commandMap to root. In the help, the commands for the user's
// role come first.
func addCommands(root *cobra.Command) {
	for _, group := range commandMap() {
		root.AddGroup(&cobra.Group{ID: group.title, Title: group.title + ":"})
		for _, entry := range group.commands {
			cmd := entry.newCommand()
			cmd.GroupID = group.title
			for _, verb := range cmd.Commands() {
				annotations := map[string]string{rolesAnnotation: entry.rolesForVerb(verb.Name())}
				maps.Copy(annotations, verb.Annotations)
				verb.Annotations = annotations
			}
			root.AddCommand(cmd)
		}
	}
	root.ValidArgsFunction = cli.CompleteInHelpOrder
	root.InitDefaultHelpFlag() // otherwise `--help --profile FILE` would treat FILE as a command
	defaultHelp := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		if role := profileRole(root); cmd == root {
			sortGroups(root.Groups(), topHelpGroupsByRole[role])
		} else if role != "" {
			groupVerbs(cmd, role)
		}
		if cli.IsChineseLocale() {
			translateHelp(cmd, helpInChinese)
		}
		defaultHelp(cmd, args)
	})
}

// profileRole returns the role in the profile's certificate. It returns "" if the profile is
// missing or unreadable, because help must work regardless.
func profileRole(root *cobra.Command) string {
	path, _ := root.PersistentFlags().GetString("profile")
	if path == "" {
		return ""
	}
	profile, err := client.LoadProfile(path)
	if err != nil {
		return ""
	}
	return profile.Role()
}

// sortGroups moves the groups in firstIDs to the front, in that order.
func sortGroups(groups []*cobra.Group, firstIDs []string) {
	rank := func(g *cobra.Group) int {
		if index := slices.Index(firstIDs, g.ID); index >= 0 {
			return index
		}
		return len(firstIDs)
	}
	slices.SortStableFunc(groups, func(a, b *cobra.Group) int { return cmp.Compare(rank(a), rank(b)) })
}

// groupVerbs splits a noun's help into the verbs for the user's role and a section "For other
// roles".
func groupVerbs(noun *cobra.Command, role string) {
	roleGroup, otherGroup := &cobra.Group{ID: "own", Title: "Available Commands:"}, &cobra.Group{ID: "others", Title: "For other roles:"}
	used := map[*cobra.Group]bool{}
	for _, verb := range noun.Commands() {
		group := roleGroup
		if roles, hasRoles := verb.Annotations[rolesAnnotation]; hasRoles && !slices.Contains(strings.Fields(roles), role) {
			group = otherGroup
		}
		verb.GroupID, used[group] = group.ID, true
	}
	for _, group := range []*cobra.Group{roleGroup, otherGroup} {
		if used[group] {
			noun.AddGroup(group)
		}
	}
}
