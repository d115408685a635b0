package token

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// chainAliases maps alternative names of blockchains to their short names. It supplements
// [firstReleaseChains]. The name of an asset that exists on only one chain is also an alias. The
// first release treated each alias as a separate chain, so a payment check looks up an address
// under every alias.
var chainAliases = map[string]string{
	"btc-mainnet": "btc", "bitcoin-mainnet": "btc", "tron-mainnet": "tron", "trc-20": "tron", "usdt-trc20": "tron", "usdt-trc-20": "tron", "trc20-usdt": "tron",
	"stellar": "xlm", "cardano": "ada", "cosmos": "atom", "cosmoshub": "atom", "toncoin": "ton", "spl": "sol",
	"polkadot": "dot", "kusama": "ksm", "algorand": "algo", "tezos": "xtz", "aptos": "apt", "hedera": "hbar", "filecoin": "fil",
	"multiversx": "egld", "elrond": "egld", "vechain": "vet", "injective": "inj", "osmosis": "osmo", "celestia": "tia", "bitcoinsv": "bsv", "bitcoin-sv": "bsv",
	"bitcoingold": "btg", "bitcoin-gold": "btg", "kaspa": "kas", "zilliqa": "zil", "starknet": "strk", "internet-computer": "icp",
}

// chains is the set of the short names of all supported chains.
var chains = func() map[string]bool {
	set := newSet("near", "eos", "sui", "flow", "neo", "waves", "iota", "nano", "sei", "kava", "theta", "stx", "ckb", "ar", "dcr", "rvn", "beam", "grin", "xem", "lsk", "steem", "hive", "icx", "ont", "qtum", "sc")
	for _, names := range []map[string]string{firstReleaseChains, chainAliases} {
		for _, chain := range names {
			set[chain] = true
		}
	}
	for chain := range base58Versions {
		set[chain] = true
	}
	delete(set, "") // firstReleaseChains maps multi-chain assets to ""
	return set
}()

// aliasesByChain is the inverse of chainAliases.
var aliasesByChain = func() map[string][]string {
	names := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(chainAliases)) {
		names[chainAliases[name]] = append(names[chainAliases[name]], name)
	}
	return names
}()

// findChain returns the short name of the chain for a lower-case name. For an asset that exists on
// several chains, it returns "" and true.
func findChain(name string) (chain string, known bool) {
	if chain, known = firstReleaseChains[name]; known {
		return chain, true
	}
	if chain, known = chainAliases[name]; known || chains[name] {
		return cmp.Or(chain, name), true
	}
	words := strings.FieldsFunc(name, func(r rune) bool { return (r < 'a' || 'z' < r) && (r < '0' || '9' < r) })
	if normalised := strings.Join(words, "-"); normalised != name && len(words) > 0 {
		return findChain(normalised)
	}
	return findChainInWords(words)
}

// findChainInWords is findChain for a name of several words, such as usdt-trc-20 or tron-mainnet.
// It fails if a word is unknown or if the words refer to different chains.
func findChainInWords(words []string) (chain string, known bool) {
	for i := 0; i < len(words); i++ {
		word := words[i]
		if i+1 < len(words) && isDigits(words[i+1]) { // rejoin a name such as trc-20
			word += words[i+1]
			i++
		}
		switch word {
		case "mainnet", "network", "chain", "token", "coin":
			continue
		}
		wordChain, ok := firstReleaseChains[word]
		if !ok {
			wordChain, ok = chainAliases[word]
		}
		if !ok && chains[word] {
			wordChain, ok = word, true
		}
		if !ok && len(words) == 1 {
			return findChainInCompound(word)
		}
		if !ok || chain != "" && wordChain != "" && wordChain != chain {
			return "", false
		}
		chain, known = cmp.Or(wordChain, chain), true
	}
	return chain, known
}

// findChainInCompound is findChain for an asset and a chain that are written as one word, such as
// usdttrc20.
func findChainInCompound(word string) (chain string, known bool) {
	for asset, assetChain := range firstReleaseChains {
		if assetChain != "" {
			continue
		}
		rest, hasAsset := strings.CutPrefix(word, asset)
		if !hasAsset {
			if rest, hasAsset = strings.CutSuffix(word, asset); !hasAsset {
				continue
			}
		}
		if chain = firstReleaseChains[rest]; chain != "" {
			return chain, true
		}
	}
	return "", false
}
