package main

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// printedFigure is a row whose value stands in the output of go test.
type printedFigure struct {
	name, unit string
	pattern    string  // a regular expression, in which # is the number
	factor     float64 // converts the number to unit
}

// goTestTrials run benchmarks that need the inside of a package.
func goTestTrials(o options) []trial {
	const auditedCommands = 50_000
	reports := o.importListingCount * 26 / 100 // by default three days, at one a second
	return []trial{
		goTestTrial(0, "./check -run - -bench OwnRules", []printedFigure{
			{"own-rules", "µs", `100-rules-20-facts.*?# ns/op`, 1e-3},
		}),
		goTestTrial(1, "./node/history/lookback -run - -bench AmongFiveMillion -benchtime 1x", []printedFigure{
			{"recorded-bytes", "bytes", `# B/check`, 1},
			{"recorded-alerts", "s", `# ms/alerts`, 1e-3},
			{"recorded-look-up", "ms", `# ms/look-up`, 1},
			{"recorded-search", "s", `# ms/full-search`, 1e-3},
		}),
		goTestTrial(slowTrialRuns, "./node/history/trials -run - -bench Trial -benchtime 1x", []printedFigure{
			{"trial", "s", `# cpu-s/op`, 1},
		}),
		goTestTrial(1, fmt.Sprintf("./store -run - -bench SmallImports -benchtime %dx", reports), []printedFigure{
			{"report-bytes", "bytes", `# disk-B/op`, 1},
		}),
		goTestTrial(1, "./client -tags guides -v -run NightlyImportAddsLittle", []printedFigure{
			{"night-unchanged", "bytes", `/unchanged\n.*?# bytes for each`, 1},
			{"night-changed", "bytes", `_is_replaced\n.*?# bytes for each`, 1},
		}),
		goTestTrial(1, fmt.Sprintf("./jobs/audit -run - -bench Growth/commands=%d -benchtime 1x", auditedCommands), []printedFigure{
			{"audit-first", "s", `# first-µs/command`, auditedCommands * 1e-6},
			{"audit-next", "s", `# next-day-ms`, 1e-3},
		}),
	}
}

func goTestTrial(maxRuns int, args string, figures []printedFigure) trial {
	var rows []row
	for _, figure := range figures {
		rows = append(rows, row{name: figure.name, unit: figure.unit})
	}
	return trial{rows: rows, maxRuns: maxRuns, measure: func(ctx context.Context) (_, ours valuesByRow, err error) {
		out, err := output(ctx, "go", strings.Fields("test -vet=off -count=1 "+args)...)
		if err != nil {
			return nil, nil, err
		}
		ours, err = parseFigures(string(out), figures)
		return nil, ours, err
	}}
}

func parseFigures(out string, figures []printedFigure) (valuesByRow, error) {
	values := valuesByRow{}
	for _, figure := range figures {
		pattern := regexp.MustCompile(strings.Replace(figure.pattern, "#", `([\d.]+)`, 1))
		match := pattern.FindStringSubmatch(out)
		if match == nil {
			return nil, fmt.Errorf("%s: go test printed no %q: %s", figure.name, figure.pattern, out)
		}
		number, err := strconv.ParseFloat(match[1], 64)
		if err != nil {
			return nil, err
		}
		values[figure.name] = number * figure.factor
	}
	return values, nil
}
