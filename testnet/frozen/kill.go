package main

import (
	"context"
	"fmt"
	"sync"
)

const (
	concurrentReporters = 4
	reportsBeforeKill   = 20
)

// killDuringReports restarts the node and kills it while several clients are reporting devices. It
// returns the devices whose reports were acknowledged.
func (s *fixtureBuilder) killDuringReports() []string {
	s.run("", "", "testnet", "restart", "--dir", s.networkPath())
	if s.err != nil {
		return nil
	}
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	reporter := &fixtureBuilder{ctx: ctx, program: s.program, dir: s.dir}
	acknowledged := make(chan string)
	var group sync.WaitGroup
	for worker := range concurrentReporters {
		group.Go(func() {
			for i := 0; ; i++ {
				device := fmt.Sprintf("fixture-before-the-kill-%d-%d", worker, i)
				if _, err := reporter.tryRun("hub", device+"\n", "list", "import", "--kind", "device", "-"); err != nil {
					return // the node is gone
				}
				acknowledged <- device
			}
		})
	}
	go func() { group.Wait(); close(acknowledged) }()
	var devices []string
	for device := range acknowledged {
		if devices = append(devices, device); len(devices) == reportsBeforeKill {
			s.run("", "", "testnet", "kill", "--dir", s.networkPath(), "--node", "n1")
			cancel() // otherwise the clients would retry for 15 minutes
		}
	}
	if s.err == nil && len(devices) < reportsBeforeKill {
		s.err = fmt.Errorf("only %d reports were acknowledged before the node was killed", len(devices))
	}
	return devices
}
