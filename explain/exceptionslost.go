package explain

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// NodeDownWarningSuffix is appended to a node's name to warn that the node was down when an epoch
// was closed. Any exceptions that the node stores only under that epoch are lost.
const NodeDownWarningSuffix = " is down and could not be asked; exceptions that it keeps under the old epoch alone end with it"

// VerifyExceptionsSurvive returns an error if closing the older epoch would end any exceptions. An
// exception is an institution's local override of the risk advice for an identifier. It is stored
// under a keyed hash of the identifier, and an epoch is the period during which one hash key is in
// use.
//
// VerifyExceptionsSurvive also returns the names of the nodes that are down. Unlike
// [VerifyNoExceptionIsLost], it does not treat them as an error. Errors of both functions start
// with the name of a command-line flag, such as "number" or "without".
func VerifyExceptionsSurvive(ctx context.Context, node Node) (downNodes []string, err error) {
	nodes, err := node.Status(ctx)
	if err != nil {
		return nil, err
	}
	for _, n := range nodes {
		if n.Role == "down" {
			downNodes = append(downNodes, n.Name)
		}
	}
	if lostExceptions := describeLostExceptions(nodes); lostExceptions != "" {
		return downNodes, fmt.Errorf("number: %s", lostExceptions)
	}
	return downNodes, nil
}

// VerifyNoExceptionIsLost returns an error if closing the older epoch would end any exceptions, like
// [VerifyExceptionsSurvive]. It is stricter, because it also requires every node to report how many
// of its exceptions would end. The nodes in exemptNodes do not have to report a count.
// needlessExemptions lists the exempt nodes that reported one anyway.
func VerifyNoExceptionIsLost(ctx context.Context, node Node, exemptNodes []string) (needlessExemptions []string, err error) {
	nodes, laggingNodes, err := waitForNodesToCatchUp(ctx, node)
	if err != nil {
		return nil, err
	}
	reasons := map[string]string{} // why a node did not report, by node name
	for _, n := range nodes {
		switch {
		case n.Role == "down":
			reasons[n.Name] = "does not answer"
		case n.AppliesProtocol == 0: // only the first release does not report its protocol
			reasons[n.Name] = "runs an old version that does not report affected exceptions"
		case slices.Contains(laggingNodes, n.Name):
			reasons[n.Name] = "has not caught up with the others"
		}
	}
	for _, name := range exemptNodes {
		if !slices.ContainsFunc(nodes, func(n *apiv1.StatusRow) bool { return n.Name == name }) {
			return nil, fmt.Errorf("without: no node is called %q; the nodes are %s", name, strings.Join(nodeNames(nodes), ", "))
		}
		if reasons[name] == "" {
			needlessExemptions = append(needlessExemptions, name)
		}
		delete(reasons, name)
	}
	var problems []string
	if lostExceptions := describeLostExceptions(nodes); lostExceptions != "" {
		problems = append(problems, lostExceptions)
	}
	if len(reasons) > 0 {
		problems = append(problems, describeMissingReports(nodes, reasons))
	}
	if len(problems) > 0 {
		return needlessExemptions, fmt.Errorf("number: %s", strings.Join(problems, "; "))
	}
	return needlessExemptions, nil
}

// describeLostExceptions lists the nodes whose exceptions exist only under the older epoch. It
// returns "" if there are none.
func describeLostExceptions(nodes []*apiv1.StatusRow) string {
	var affectedNodes []string
	for _, n := range nodes {
		if n.ExceptionsLeftBehind > 0 {
			affectedNodes = append(affectedNodes, fmt.Sprintf("%s (%s) has %s", n.Name, n.Institution, FormatNumber(n.ExceptionsLeftBehind)))
		}
	}
	if len(affectedNodes) == 0 {
		return ""
	}
	return fmt.Sprintf("exceptions of institutions would end: %s; ask these institutions to add them again with risknet override put, or say --anyway", strings.Join(affectedNodes, ", "))
}

// describeMissingReports lists the nodes that did not report a count, each with the reason.
func describeMissingReports(nodes []*apiv1.StatusRow, reasons map[string]string) string {
	var parts []string
	for _, n := range nodes {
		if reason := reasons[n.Name]; reason != "" {
			parts = append(parts, fmt.Sprintf("%s (%s) %s", n.Name, n.Institution, reason))
		}
	}
	return fmt.Sprintf("an institution's exceptions may end unnoticed: %s; start or upgrade each node and try again, or say --without %s",
		strings.Join(parts, ", "), strings.Join(slices.Sorted(maps.Keys(reasons)), " --without "))
}

func nodeNames(nodes []*apiv1.StatusRow) (names []string) {
	for _, n := range nodes {
		names = append(names, n.Name)
	}
	return names
}

// A node can count the affected exceptions only after it has opened the newer epoch, so lagging
// nodes are given time to catch up.
const (
	catchUpTimeout  = 10 * time.Second
	catchUpInterval = 200 * time.Millisecond
)

// waitForNodesToCatchUp waits until every running node has caught up with the longest ledger seen at the
// start, and returns the status of all nodes. After catchUpTimeout it gives up and also returns the
// names of the lagging nodes.
func waitForNodesToCatchUp(ctx context.Context, node Node) (nodes []*apiv1.StatusRow, laggingNodes []string, err error) {
	targetSize := uint64(0)
	for deadline := time.Now().Add(catchUpTimeout); ; {
		if nodes, err = node.Status(ctx); err != nil {
			return nil, nil, err
		}
		if targetSize == 0 {
			for _, n := range nodes {
				targetSize = max(targetSize, n.Size)
			}
		}
		laggingNodes = nil
		for _, n := range nodes {
			if n.Role != "down" && n.Size < targetSize {
				laggingNodes = append(laggingNodes, n.Name)
			}
		}
		if len(laggingNodes) == 0 || time.Now().After(deadline) {
			return nodes, laggingNodes, nil
		}
		select {
		case <-ctx.Done():
			return nil, nil, ctx.Err()
		case <-time.After(catchUpInterval):
		}
	}
}
