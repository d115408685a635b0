// Command pages measures the response times of the risknet console on a running network:
//
//	go build ./cmd/risknet && go run ./bench/pages --dir NET --profile hub ./risknet
//
// NET is the directory created by `risknet testnet up`. The command requests each page in the
// console's menu, and searches for an order number and a phone number. For each page, it prints the
// first, median and slowest response time, and the combined CPU time of the console and the nodes.
// The start page is requested first, right after the console starts. On a busy machine, CPU time is
// more reliable than response time.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"
)

func main() {
	if err := run(context.Background(), os.Args[1:], os.Stdout); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, args []string, out io.Writer) error {
	flags := flag.NewFlagSet("pages", flag.ContinueOnError)
	dir := flags.String("dir", "", "directory of the network")
	profile := flags.String("profile", "hub", "profile to run the console with: hub, member-1 or auditor")
	requests := flags.Int("times", 10, "number of requests for each page")
	extraPages := flags.String("and", "", "additional pages, separated by spaces")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if flags.NArg() != 1 || *dir == "" || *requests < 2 {
		return errors.New("specify --dir and one risknet binary; --times must be at least 2")
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	console := exec.CommandContext(ctx, flags.Arg(0), "--profile", filepath.Join(*dir, "profiles", *profile+".yaml"), "--output", "json", "console", "--no-browser")
	console.Stderr = os.Stderr
	output, err := console.StdoutPipe()
	if err == nil {
		err = console.Start()
	}
	if err != nil {
		return err
	}
	defer console.Wait() //nolint:errcheck // the console is killed, so Wait always fails
	defer stop()
	var consoleInfo struct {
		Link  string
		Pages []string
	}
	if err := json.NewDecoder(output).Decode(&consoleInfo); err != nil {
		return fmt.Errorf("the console did not print a link: %w", err)
	}
	pages := append(consoleInfo.Pages, searchPrefix+"4200002817202600576", searchPrefix+"13800138000")
	return measure(consoleInfo.Link, *dir, console.Process.Pid, *requests, append(pages, strings.Fields(*extraPages)...), out)
}

// searchPrefix marks an entry in the list of pages as a search query.
const searchPrefix = "search for "

func measure(link, dir string, consolePID, requests int, pages []string, out io.Writer) error {
	jar, err := cookiejar.New(nil)
	if err != nil {
		return err
	}
	browser := &http.Client{Jar: jar}
	root, _, _ := strings.Cut(link, "open/")
	if err := discardBody(browser.Get(link)); err != nil {
		return err
	}
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(table, "page\tfirst, ms\tmedian, ms\tslowest, ms\tCPU per page, ms")
	for _, page := range pages {
		cpuBefore := cpuSeconds(dir, consolePID)
		durations, err := requestPage(requests, func() (*http.Response, error) {
			if query, isSearch := strings.CutPrefix(page, searchPrefix); isSearch {
				return browser.PostForm(root+"search", url.Values{"q": {query}})
			}
			return browser.Get(root + page)
		})
		if err != nil { // for example, the hub requested a page that only members have
			fmt.Fprintf(table, "%s\t%v\n", page, err)
			continue
		}
		first := durations[0]
		slices.Sort(durations)
		fmt.Fprintf(table, "%s\t%.0f\t%.0f\t%.0f\t%.0f\n", page, first, durations[requests/2], durations[requests-1], (cpuSeconds(dir, consolePID)-cpuBefore)*1000/float64(requests))
	}
	return table.Flush()
}

// requestPage calls get repeatedly and returns the duration of each request in milliseconds.
func requestPage(requests int, get func() (*http.Response, error)) (durations []float64, err error) {
	for range requests {
		start := time.Now()
		if err := discardBody(get()); err != nil {
			return nil, err
		}
		durations = append(durations, float64(time.Since(start).Microseconds())/1000)
	}
	return durations, nil
}

func discardBody(response *http.Response, err error) error {
	if err != nil {
		return err
	}
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = errors.New(response.Status)
	}
	return err
}

// cpuSeconds returns the CPU time used by the console and the network's nodes, or zero on systems
// without /proc.
func cpuSeconds(dir string, consolePID int) (seconds float64) {
	processes, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, path := range processes {
		command, err := os.ReadFile(path)
		process := filepath.Dir(path)
		if err != nil || filepath.Base(process) != strconv.Itoa(consolePID) && !bytes.Contains(command, []byte(filepath.Join(dir, "nodes"))) {
			continue
		}
		stat, err := os.ReadFile(filepath.Join(process, "stat"))
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		if err != nil || len(fields) < 13 {
			continue
		}
		for _, ticks := range fields[11:13] { // user and system
			used, _ := strconv.ParseFloat(ticks, 64)
			seconds += used / 100
		}
	}
	return seconds
}
