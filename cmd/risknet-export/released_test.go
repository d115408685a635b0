//go:build guides

package main

// testnet/released/freeze compiles this file into the tree of a release, so it must not use other test files.

import (
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/risknet/risknet/cmd/risknet-export/internal/rows"
)

const namesFile = "export.txt"

func TestReleasedNamesStillExist(t *testing.T) {
	current := publicNames(t)
	for _, path := range requireFiles(t, "../../testnet/released/*/"+namesFile) {
		text, err := os.ReadFile(path)
		requireNoError(t, err)
		for line := range strings.Lines(string(text)) {
			if line = strings.TrimSpace(line); !slices.Contains(current, line) {
				t.Errorf("%q was changed or removed, but scripts and warehouses depend on it (%s)", line, path)
			}
		}
	}
}

// TestFreeze writes the reference file for the test above.
func TestFreeze(t *testing.T) {
	dir := os.Getenv("RISKNET_FREEZE")
	if dir == "" {
		t.Skip("run testnet/released/freeze to record a release")
	}
	text := strings.Join(publicNames(t), "\n") + "\n"
	requireNoError(t, os.WriteFile(filepath.Join(dir, namesFile), []byte(text), 0o644))
}

func requireNoError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func requireFiles(t *testing.T, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	if err != nil || len(paths) == 0 {
		t.Fatalf("no file matches %s: %v", pattern, err)
	}
	return paths
}

func publicNames(t *testing.T) []string {
	names := []string{fmt.Sprintf("exit done=%d failed=%d usage=%d gaps=%d", exitDone, exitFailed, exitUsage, exitGaps)}
	new(options).flags().VisitAll(func(f *pflag.Flag) {
		names = append(names, fmt.Sprintf("flag --%s %s default=%s", f.Name, f.Value.Type(), f.DefValue))
	})
	return slices.Concat(names, folderNames(t), kafkaNames(t), kafkaNames(t, "--kafka-topics", "NAME"),
		jsonColumns(rows.DecisionsTable, reflect.TypeFor[rows.Decision]()),
		jsonColumns(rows.OutcomesTable, reflect.TypeFor[rows.Outcome]()))
}

// prepareTarget opens and closes the target that the flags select, and returns the line for its position file.
func prepareTarget(t *testing.T, dir string, flags ...string) string {
	o, err := parseOptions(append([]string{"--profile", "profile.yaml", "--dir", dir}, flags...))
	requireNoError(t, err)
	target, err := openTarget(t.Context(), o, slog.New(slog.DiscardHandler))
	requireNoError(t, err)
	requireNoError(t, target.Close())
	return "position DIR" + strings.TrimPrefix(o.positionsPath(), dir)
}

// folderNames describes the empty Parquet files with which a new folder starts.
func folderNames(t *testing.T) []string {
	dir := t.TempDir()
	names := []string{prepareTarget(t, dir)}
	for _, path := range requireFiles(t, filepath.Join(dir, "*/*/*.parquet")) {
		table, day, _ := strings.Cut(strings.TrimPrefix(filepath.Dir(path), dir+"/"), "/")
		day = regexp.MustCompile(`\d{4}-\d\d-\d\d`).ReplaceAllString(day, "YYYY-MM-DD")
		names = append(names, fmt.Sprintf("files DIR/%s/%s/*.parquet", table, day))
		content, err := os.ReadFile(path)
		requireNoError(t, err)
		file, err := parquet.OpenFile(strings.NewReader(string(content)), int64(len(content)))
		requireNoError(t, err)
		names = append(names, parquetColumns(table, file.Schema())...)
	}
	return names
}

func parquetColumns(path string, parent parquet.Node) (names []string) {
	for _, field := range parent.Fields() {
		column := path + "." + field.Name()
		line := fmt.Sprintf("parquet %s %s", column, field.Type())
		switch {
		case field.Optional():
			line += " optional"
		case field.Repeated():
			line += " repeated"
		}
		names = append(names, line)
		names = append(names, parquetColumns(column, field)...)
	}
	return names
}

func jsonColumns(path string, row reflect.Type) (names []string) {
	for _, field := range reflect.VisibleFields(row) {
		column := path + "." + field.Tag.Get("json")
		if field.Type.Kind() == reflect.Slice && field.Type.Elem().Kind() == reflect.Struct {
			names = append(names, jsonColumns(column+"[]", field.Type.Elem())...)
			continue
		}
		names = append(names, fmt.Sprintf("json %s %s", column, field.Type))
	}
	return names
}

// kafkaNames returns the position file, and the topics that the exporter asks a broker for.
func kafkaNames(t *testing.T, flags ...string) []string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	requireNoError(t, err)
	defer listener.Close()
	var requested sync.Map
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go serveMetadata(conn, &requested)
		}
	}()
	flags = append(flags, "--kafka", listener.Addr().String(), "--kafka-plaintext")
	names := []string{prepareTarget(t, t.TempDir(), flags...)}
	for topic := range requested.Range {
		names = append(names, fmt.Sprint("topic ", topic))
	}
	slices.Sort(names)
	return names
}

// serveMetadata acts as a broker that supports only version 1 of Metadata, and records the requested topics.
func serveMetadata(conn net.Conn, topics *sync.Map) {
	defer conn.Close()
	for {
		var header struct {
			Size         int32
			Key, Version int16
			Correlation  uint32
			ClientIDSize int16
		}
		if binary.Read(conn, binary.BigEndian, &header) != nil {
			return
		}
		rest := make([]byte, int(header.Size)+binary.Size(header.Size)-binary.Size(header))
		if _, err := io.ReadFull(conn, rest); err != nil {
			return
		}
		response := kmsg.ResponseForKey(header.Key)
		response.SetVersion(header.Version)
		switch response := response.(type) {
		case *kmsg.ApiVersionsResponse:
			response.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: kmsg.Metadata.Int16(), MaxVersion: 1}}
		case *kmsg.MetadataResponse:
			request := kmsg.MetadataRequest{Version: header.Version}
			if request.ReadFrom(rest[header.ClientIDSize:]) != nil {
				return
			}
			for _, topic := range request.Topics {
				topics.Store(*topic.Topic, true)
			}
		}
		body := response.AppendTo(binary.BigEndian.AppendUint32(nil, header.Correlation))
		frame := binary.BigEndian.AppendUint32(nil, uint32(len(body)))
		if _, err := conn.Write(append(frame, body...)); err != nil {
			return
		}
	}
}
