// Package keepalive serves the short requests to a few paths with less work than an http.Server has with each.
//
// A server starts a goroutine for each request, to notice a caller that hangs up. That, and its buffers and timers,
// cost more than a check. So after a simple request, a loop takes over the connection. It parses with package http,
// calls the route's handler, and keeps the server's timeouts. At the first request that is not simple, it gives the
// connection back to the server, with the bytes of that request.
//
// The handler must end by itself or at a deadline, because the context of a simple request outlasts a caller that hangs up.
// It must not change or keep a request, because the loop reuses it. The handler runs for every request, so no
// decision about access is reused.
//
// The loop serves requests of up to 64 KiB. It differs from the server in two ways. A timeout can be up to 1%
// longer. And a request runs to its end or to its Connect-Timeout-Ms even if the caller disconnects. Outcomes
// can wait, so they end at the write timeout of 40 seconds, or up to 1% earlier.
//
// FuzzLoopAnswersLikeAServer and TestFastJSONRouteAnswersAndCountsLikeTheOrdinaryOne compare the loop with
// http.Server. FuzzReusedRequest compares lastrequest.go, which updates the previous request if only header
// values differ, with http.ReadRequest.
package keepalive
