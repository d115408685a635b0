// Command risknet-export copies an institution's decisions and outcomes from its nodes to its warehouse. It is a
// program of its own, so that a node links neither Parquet nor Kafka.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/spf13/pflag"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet-export/internal/export"
	"github.com/risknet/risknet/cmd/risknet-export/internal/folder"
	"github.com/risknet/risknet/cmd/risknet-export/internal/kafka"
	"github.com/risknet/risknet/internal/sys/durable"
)

// Exit codes.
const (
	exitDone = iota
	exitFailed
	exitUsage
	exitGaps
)

// ownDir is the program's own folder within --dir. Hive and Spark skip names that begin with an underscore.
const ownDir = "_export"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal ends the process at once
	os.Exit(run(ctx, os.Args[1:], os.Stdout, os.Stderr))
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) (exitCode int) {
	o, err := parseOptions(args)
	switch {
	case errors.Is(err, pflag.ErrHelp):
		fmt.Fprint(stdout, helpText())
		return exitDone
	case err != nil:
		fmt.Fprintf(stderr, "risknet-export: %v\nRun risknet-export --help for the flags.\n", err)
		return exitUsage
	case o.wantsVersion:
		fmt.Fprintln(stdout, "risknet-export", version())
		return exitDone
	}
	result, err := exportTo(ctx, o, slog.New(slog.NewTextHandler(stderr, nil)))
	if err == nil || result != (export.Result{}) {
		fmt.Fprintf(stdout, "exported %d decisions and %d outcomes; gaps: %d\n", result.Decisions, result.Outcomes, result.Gaps)
	}
	switch {
	case err != nil:
		fmt.Fprintln(stderr, "risknet-export:", err)
		return exitFailed
	case o.untilNow && result.Gaps > 0:
		return exitGaps
	}
	return exitDone
}

func version() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		return info.Main.Version
	}
	return "unknown"
}

func exportTo(ctx context.Context, o *options, log *slog.Logger) (result export.Result, err error) {
	nodes, err := dial(o.profile)
	if err != nil {
		return result, err
	}
	defer nodes.Close()
	lock, err := lockDir(filepath.Join(o.dir, ownDir))
	if err != nil {
		return result, err
	}
	defer lock.Close()
	nodes.RememberNodes(filepath.Join(o.dir, ownDir, "endpoints"))
	config := export.Config{Source: export.OwnNodes{Client: nodes}, Log: log, Every: o.every, UntilNow: o.untilNow}
	if config.Positions, err = export.OpenPositions(o.positionsPath()); err != nil {
		return result, err
	}
	config.Metrics = export.NewMetrics(config.Positions)
	if o.metrics != "" {
		server, err := serveMetrics(ctx, o.metrics, config.Metrics)
		if err != nil {
			return result, err
		}
		defer server.Close()
	}
	target, err := openTarget(ctx, o, log)
	if err != nil {
		return result, err
	}
	defer target.Close()
	config.Target = target
	return export.Run(ctx, config)
}

func dial(profilePath string) (*client.Client, error) {
	profile, err := client.LoadProfile(profilePath)
	if err != nil {
		return nil, err
	}
	return client.Dial(profile, "")
}

func lockDir(dir string) (*os.File, error) {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, fmt.Errorf("dir: %w; specify a directory that this user can write to", err)
	}
	lock, err := durable.Lock(dir, time.Second)
	if errors.Is(err, durable.ErrLocked) {
		return nil, fmt.Errorf("dir: another risknet-export uses %s; stop it, or specify another directory", filepath.Dir(dir))
	}
	if err != nil {
		return nil, fmt.Errorf("dir: %w; specify a directory that this user can write to", err)
	}
	return lock, nil
}

// positionsPath differs by target, so that a new target gets all records.
func (o *options) positionsPath() string {
	if o.usesKafka() {
		return filepath.Join(o.dir, ownDir, "kafka-"+o.kafka.Topics.String()+".json")
	}
	return filepath.Join(o.dir, ownDir, "folder.json")
}

type closingTarget interface {
	export.Target
	io.Closer
}

func openTarget(ctx context.Context, o *options, log *slog.Logger) (closingTarget, error) {
	if o.usesKafka() {
		return kafka.Open(ctx, &o.kafka, log)
	}
	target, err := folder.Open(o.dir, filepath.Join(o.dir, ownDir, "unfinished"))
	if err != nil {
		return nil, fmt.Errorf("dir: %w", err)
	}
	return target, nil
}

// serveMetrics needs no certificate, because the metrics have only counts and the names of nodes.
func serveMetrics(ctx context.Context, address string, metrics prometheus.Collector) (*http.Server, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("metrics: %w; use a free address, such as 127.0.0.1:7010", err)
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(metrics, collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = server.Serve(listener) }() // if it ends early, Prometheus raises an alert
	return server, nil
}
