package token

import "strings"

// webSchemes maps the schemes of web pages to their default ports. Reports of phishing write hxxp,
// so that nobody opens the page by accident.
var webSchemes = map[string]string{"https": ":443", "http": ":80", "hxxps": ":443", "hxxp": ":80", "hxtps": ":443", "hxtp": ":80", "htxps": ":443", "htxp": ":80"}

// appendPlainURL appends the plain form of a web page's address. It has the scheme https, no slash at
// the end of its path, and no tracking parameters.
func appendPlainURL(dst []byte, value string) []byte {
	scheme, rest, _ := strings.Cut(value, "://")
	defaultPort, isPage := webSchemes[scheme]
	if !isPage {
		return dst
	}
	rest, query, _ := strings.Cut(rest, "?")
	host, path, _ := strings.Cut(rest, "/")
	dst = append(append(dst, "https://"...), strings.TrimSuffix(host, defaultPort)...)
	dst = append(append(dst, '/'), strings.TrimSuffix(path, "/")...)
	separator := byte('?')
	for parameter := range strings.SplitSeq(query, "&") {
		if parameter != "" && !isTrackingParameter(parameter) {
			dst = append(append(dst, separator), parameter...)
			separator = '&'
		}
	}
	return dst
}

// isTrackingParameter reports whether name=value only tells who has sent the visitor.
func isTrackingParameter(parameter string) bool {
	name, _, _ := strings.Cut(parameter, "=")
	return strings.HasPrefix(name, "utm_") || trackingParameters[name] || trackingParameters[parameter]
}

// trackingParameters are added by advertising, mail and chat services. WeChat's "from" is a common word,
// so it counts only with WeChat's values.
var trackingParameters = newSet("gclid", "gclsrc", "dclid", "gbraid", "wbraid", "gad_source", "gad_campaignid", "srsltid", "_ga", "_gl",
	"fbclid", "igshid", "igsh", "msclkid", "yclid", "ttclid", "twclid", "li_fat_id", "mc_cid", "mc_eid", "mkt_tok", "_hsenc", "_hsmi",
	"spm", "bd_vid", "vd_source", "isappinstalled", "from=singlemessage", "from=groupmessage", "from=timeline")
