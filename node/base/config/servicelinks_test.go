package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestOnlyServiceLinksAreIgnored(t *testing.T) {
	for variable, isIgnored := range map[string]bool{
		"SERVICE_HOST=10.0.0.1": true, "2_SERVICE_PORT_TCP_RAFT=7001": true, "PORT=tcp://10.0.0.1:7001": true, "A_PORT_7001_TCP_ADDR=10.0.0.1": true,
		"PORT=7001": false, "LISTEN_PORT=7001": false, "DATTA=x": false,
	} {
		_, err := parse("node.yaml", []byte("name: n1"), []string{envPrefix + variable})
		if strings.Contains(fmt.Sprint(err), "is not a setting") == isIgnored {
			t.Errorf("%s: %v", variable, err)
		}
	}
}
