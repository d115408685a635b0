// Package publicnames lists what users rely on in the libraries for Java and Python and in the Helm
// chart. testnet/released/freeze stores the lists of a release, and tests compare them with today's.
//
// Each line of a list is one of two kinds:
//
//   - An offer, such as "risknet.payer takes kind at position 1". It must stay.
//   - A demand on the user, such as "risknet.payer requires kind". It may go. It may be new only if
//     its subject, the text before "requires", is new too.
package publicnames

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// The files of the lists, in the folder of a release.
const (
	JavaFile   = "java.txt"
	SpringFile = "spring.txt"
	PythonFile = "python.txt"
	ChartFile  = "chart.txt"
)

// demand separates the subject of a line from what it demands.
const demand = " requires "

// Compare describes each change from the released list to the current one that breaks a user.
func Compare(released, current []string) (problems []string) {
	for _, line := range released {
		if !strings.Contains(line, demand) && !slices.Contains(current, line) {
			problems = append(problems, fmt.Sprintf("%q was removed or changed: keep it beside its successor", line))
		}
	}
	for _, line := range current {
		subject, _, isDemand := strings.Cut(line, demand)
		if isDemand && slices.Contains(released, subject) && !slices.Contains(released, line) {
			problems = append(problems, fmt.Sprintf("%q is a new demand on existing users: make it optional", line))
		}
	}
	return problems
}

// CompareWithReleases compares the current list with the named file of each release that has it.
// root is the module's root.
func CompareWithReleases(root, file string, current []string) (problems []string, err error) {
	paths, err := filepath.Glob(filepath.Join(root, "testnet", "released", "*", file))
	if err != nil {
		return nil, err
	}
	if len(paths) == 0 {
		return nil, fmt.Errorf("no release has a %s", file)
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		for _, problem := range Compare(sortedLines(text), current) {
			problems = append(problems, path+": "+problem)
		}
	}
	return problems, nil
}

func sortedLines(text []byte) []string {
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	slices.Sort(lines)
	return slices.Compact(lines)
}
