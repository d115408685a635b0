//go:build profiling

package main

import (
	"bytes"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"runtime/pprof"
	"time"
)

// profileLength is short, because a benchmark kills its nodes, and the unfinished profile is lost.
const profileLength = 5 * time.Second

// init records CPU profiles for .ci/profile, until the process ends.
func init() {
	go func() {
		for i := 0; ; i++ {
			var profile bytes.Buffer
			if err := pprof.StartCPUProfile(&profile); err != nil {
				log.Fatal(err)
			}
			time.Sleep(profileLength)
			pprof.StopCPUProfile()
			path := filepath.Join(os.Getenv("CPU_PROFILES"), fmt.Sprintf("%d-%d.pprof", os.Getpid(), i))
			if err := os.WriteFile(path, profile.Bytes(), 0o600); err != nil {
				log.Fatal(err)
			}
		}
	}()
}
