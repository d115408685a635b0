package main

import "testing"

func TestFiguresAreReadFromGoTest(t *testing.T) {
	const out = "BenchmarkX/20-facts-2 \t 250000\t 4500 ns/op\t 0.25 ms/look-up\nBenchmarkX/none-2 \t 1\t 570 ns/op\n"
	got, err := parseFigures(out, []printedFigure{{"time", "µs", `20-facts.*?# ns/op`, 1e-3}, {"look-up", "ms", `# ms/look-up`, 1}})
	if err != nil || got["time"] != 4.5 || got["look-up"] != 0.25 {
		t.Errorf("got %v, %v", got, err)
	}
	if got, err := parseFigures(out, []printedFigure{{"bytes", "bytes", `# B/check`, 1}}); err == nil {
		t.Errorf("got %v for a figure that was not printed", got)
	}
}
