package config

import (
	"fmt"
	"math"
	"time"

	"github.com/risknet/risknet/internal/problem/readiness"
)

const (
	defaultMaxAgeWhenCutOff = 24 * time.Hour
	// unsetMaxAge stands for stale.max_age until the file and the environment have been read.
	unsetMaxAge = math.MinInt64
)

// MaxAgeWhenCutOff returns how long a node that cannot reach a leader decides normally. That is MaxAge
// if the file or the environment sets it, or if it differs from its default. Otherwise it is 24 hours.
func (s Stale) MaxAgeWhenCutOff() time.Duration {
	if s.isDefaultExplicit || s.MaxAge != readiness.DefaultMaxAge {
		return s.MaxAge
	}
	return defaultMaxAgeWhenCutOff
}

// String returns the text by which an institution's nodes compare these settings. Siblings of different
// releases compare it too, so it must not change.
func (s Stale) String() string {
	text := fmt.Sprintf("{%s %s %s}", s.AskEvery, s.MaxAge, s.Advice)
	if s.isDefaultExplicit {
		text += " explicit"
	}
	return text
}

// withDefaults replaces unsetMaxAge.
func (s Stale) withDefaults() Stale {
	s.isDefaultExplicit = s.MaxAge == readiness.DefaultMaxAge
	if s.MaxAge == unsetMaxAge {
		s.MaxAge = readiness.DefaultMaxAge
	}
	return s
}
