package console

// icons holds SVG path data for line icons on a 20×20 grid.
var icons = map[string]string{
	"book":         "M4 4h5a2 2 0 0 1 1 .5A2 2 0 0 1 11 4h5v12h-5l-1 1-1-1H4zM10 5v11",
	"history":      "M10 4a6.500 6.500 0 1 1-6 4M4 4v4h4M10 7v3.500l2.500 1.500",
	"home":         "M3 9.5 10 4l7 5.5V16a1 1 0 0 1-1 1h-4v-4H8v4H4a1 1 0 0 1-1-1z",
	"institutions": "M3 8 10 4l7 4zM5 8v7M10 8v7M15 8v7M3 16.500h14",
	"list":         "M7 5h10M7 10h10M7 15h10M3.500 5h.01M3.500 10h.01M3.500 15h.01",
	"network":      "M10 3a2 2 0 1 0 0 4 2 2 0 0 0 0-4zM4.500 13a2 2 0 1 0 0 4 2 2 0 0 0 0-4zM15.500 13a2 2 0 1 0 0 4 2 2 0 0 0 0-4zM9 6.800 5.500 13M11 6.800l3.500 6.200M6.500 15h7",
	"payments":     "M3 7h12m-3-3 3 3-3 3M17 13H5m3-3-3 3 3 3",
	"rules":        "M4 6h6M14 6h2M4 14h2M10 14h6M12 4v4M8 12v4",
	"scales":       "M10 4v13M6 17h8M4 6h12M4 6l-2 5h4zM16 6l-2 5h4z",
	"search":       "M9 4a5 5 0 1 0 0 10A5 5 0 0 0 9 4zM13 13l3.500 3.500",
	"shield":       "M10 3 4 5.500V10c0 3.500 2.500 6 6 7 3.500-1 6-3.500 6-7V5.500zM7.500 10l2 2 3.500-4",
	"talk":         "M4 4h12a1 1 0 0 1 1 1v7a1 1 0 0 1-1 1H9l-4 4v-4H4a1 1 0 0 1-1-1V5a1 1 0 0 1 1-1zM7 8.500h6",
}
