package console

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// alarmsInChinese holds a Chinese explanation for each kind of alarm in node/alarms/kinds.go. An
// alarm gets the explanation of the first entry whose English words appear in its text.
var alarmsInChinese = []struct{ words, chinese string }{
	{"not ready: ", "节点未就绪：其应答按数据过期处理，请检查它与其他节点的连接"},
	{"damage: a listed ", "名单记录损坏、无法读取：相关查询一律应答“拒绝”，节点将自行重建，请检查磁盘"},
	{"does not answer, and said last", "节点没有应答，以下是它最后一次告警"},
	{"this node holds more than the network", "网络已从较旧的备份恢复，缺少该节点持有的部分数据：节点保留数据，其应答按数据过期处理；请停止节点，运行 risknet node rejoin --config node.yaml --yes（该命令移开数据，并列出需要重新报送的内容），然后启动节点"},
	{"two networks run under one name", "同一名称下有两个网络在运行，互相缺少对方的数据：两边的应答均按数据过期处理；请选定保留的网络，停止另一个网络的全部节点，逐一运行 risknet node rejoin --config node.yaml --yes 后再启动"},
	{"too few of the voters that this node knows confirm it", "节点未参与网络：确认主节点的投票节点太少；请启动其他投票节点。若它们已永久丢失且网络已恢复，请停止本节点，运行 risknet node rejoin --config node.yaml --yes 后再启动"},
	{"the data directory cannot be trusted", "数据目录可疑（过旧、损坏或属于其他节点）：节点暂不应答，其他节点在线时会自行重建"},
	{"waiting until a majority of the other voters has as much data as this node had", "节点正在等待多数其他节点确认数据：请启动其他节点"},
	{"an impossible answer of another node is ignored", "另一节点的说法不可信，已忽略：请检查该节点；如有疑问，请清算机构将其移出网络"},
	{"this node has no network yet", "节点尚未加入网络：请启动其他创始节点"},
	{"this node is rebuilt from the other nodes", "节点正在重建，追上之前没有投票权"},
	{"another node has another root at this size", "两个节点在相同账本大小下根哈希不同，其中一个已偏离或造假：请在“核验”页面核验，并通知清算机构"},
	{"it has diverged, signs nothing more", "节点状态已偏离多数节点，不再签名：请保留数据供调查，然后重启节点"},
	{"this node has lost own data", "节点丢失了本机构自有数据：请查看待办，从备份恢复，或办结该待办以确认"},
	{"the restore is not complete", "备份尚未完全恢复：请启动本机构的其他节点，并查看节点日志"},
	{"the automatic backup has failed", "自动备份失败：请检查 backup.dir 所在的磁盘，并查看节点日志"},
	{"the own exceptions may be old", "本机构自定义例外可能不是最新：请启动本机构的其他节点"},
	{"own exceptions have no effect any more", "本机构部分自定义例外因其令牌密钥已停用而失效：请重新添加，再撤销失效的条目"},
	{"holds and warnings were damaged on the disk", "部分止付请求和风险交易通知的数据已损坏：请检查磁盘，并核对缺失的请求"},
	{"the journal begins anew, what it held is lost", "查询日志损坏并已重新开始，无法再对此前的交易发出回溯提醒：请检查磁盘"},
	{"has stopped too many good payments here", "新规则集在本节点误拦的正常交易过多，相关规则已退回上一版：请用 risknet rules brake 查看"},
	{"the memory for payments is full", "节点可记录的交易已满：按交易计数的规则可能偏低，请在 node.yaml 中调高 dynamics.subjects 或 dynamics.habits，或为节点增加内存"},
	{"the disk of this node is nearly full", "节点磁盘即将写满：节点不再接收新数据，请清理磁盘"},
	{"the disk of this node's anchor is full", "节点 anchor 所在磁盘已满：请清理磁盘"},
	{"this node has too few file descriptors", "节点的文件描述符不足：请调高打开文件数上限（systemd 的 LimitNOFILE= 或 ulimit -n）"},
	{"the data directory of this node is gone", "节点的数据目录已丢失：可能被删除，或存储卷未挂载"},
	{"this node's clock is", "节点时钟不准：其应答按数据过期处理，请用 NTP 校时"},
	{"runs twice: ", "同一节点运行了两份：请停止多余的一份，并删除其数据"},
	{"connects from the address ", "节点的地址与登记不符，其他节点不予理会：请改回原地址，或由清算机构更新登记"},
	{"must sign together", "清算机构没有备用密钥，丢失一把就无法再管理网络：请立即增加密钥"},
	{"the institution of this node is", "该节点所属机构已暂停或退出：请清算机构移除节点"},
	{"has left. Still to do: ", "机构已退出，仍有未完成的处理事项"},
	{"and there is no third clock to compare them with", "两个投票节点的时钟不一致，无法判断哪个正确：请用 NTP 校时，或启动第三个投票节点"},
	{"the disk hangs", "节点磁盘响应过慢：请检查并更换磁盘"},
	{"the log cannot be written", "节点无法写入日志：请检查并更换磁盘"},
	{"the certificate files were changed and cannot be used", "新的证书文件无法使用，节点仍使用旧证书：请放入相互匹配的证书、私钥和 CA 文件"},
	{"tls.certificate: was not issued by a CA in tls.ca", "节点证书不是由本网络的 CA 签发，其他节点拒绝连接：请换回该节点的证书和私钥，或申请新证书，然后重启节点"},
	{"open connections go on until one of the two restarts", "该节点与其他节点互不接受对方的证书，现有连接在任一方重启后将中断：请补齐 CA 证书或更换节点证书"},
	{"this node's certificate ends at", "节点证书即将到期：请申请新证书，否则其他节点将不再应答"},
	{"this node does not listen at the address in its record", "节点的地址与登记不符，其他节点无法找到它：请改回原地址，或由清算机构更新登记"},
	{"tls.certificate: does not name", "节点证书未包含登记的主机名，其他节点会拒绝连接：请申请包含该主机名的证书"},
	{"this node's certificate was revoked", "节点证书已被吊销，其他节点不再应答：请用新密钥申请新证书"},
	{"a node record has the raft address of another node", "两个节点登记了同一地址：请清算机构更正"},
	{"the store is damaged", "节点存储的数据损坏，将自行重建：请检查磁盘"},
	{"reporter: is missing in node.yaml", "节点未配置所属机构，无法判断机构是否正式上线：请在 node.yaml 中填写 reporter"},
	{"token_keys: the key of epoch", "节点缺少令牌密钥或密钥有误，无法应答：请向清算机构索取"},
}

// legacyAlarmsInChinese covers the old wording of some alarms, which nodes running an older
// release still send.
var legacyAlarmsInChinese = []struct{ words, chinese string }{
	{"the data directory is in doubt", "数据目录可疑（过旧、损坏或属于其他节点）：节点暂不应答，其他节点在线时会自行重建"},
	{"waiting for a majority of the others that holds at least as much", "节点正在等待多数其他节点确认数据：请启动其他节点"},
	{"what another node says of this one is ignored", "另一节点的说法不可信，已忽略：请检查该节点；如有疑问，请清算机构将其移出网络"},
	{"this node begins a new life", "节点正在重建，追上之前没有投票权"},
	{"speaks from ", "节点的地址与登记不符，其他节点不予理会：请改回原地址，或由清算机构更新登记"},
	{"and no third one says which is right", "两个投票节点的时钟不一致，无法判断哪个正确：请用 NTP 校时，或启动第三个投票节点"},
	{"this node is not where its record says", "节点的地址与登记不符，其他节点无法找到它：请改回原地址，或由清算机构更新登记"},
}

// alarmText prefixes an alarm with its explanation on Chinese pages. The original English text is
// kept, because the node's operators need it.
func (l locale) alarmText(alarm string) string {
	if !l.chinese {
		return alarm
	}
	for _, kind := range slices.Concat(alarmsInChinese, legacyAlarmsInChinese) {
		if strings.Contains(alarm, kind.words) {
			return kind.chinese + "。（" + alarm + "）"
		}
	}
	return "节点告警，请联系节点运维人员：" + alarm
}

// ruleOffAlarmPattern matches the alarm that every node raises while a rule is turned off.
var ruleOffAlarmPattern = regexp.MustCompile(`^the hub has turned rule (\S+) off until (\S+): `)

// describeRulesOff returns one sentence for each rule that the nodes' alarms report as turned off.
func (l locale) describeRulesOff(nodes []nodeView) (sentences []string) {
	isDescribed := map[string]bool{}
	for _, n := range nodes {
		for _, alarm := range n.Alarms {
			match := ruleOffAlarmPattern.FindStringSubmatch(alarm)
			if match == nil || isDescribed[match[1]] {
				continue
			}
			rule, until := match[1], match[2]
			if untilTime, err := time.Parse(time.RFC3339, until); err == nil {
				until = l.formatDayTimeMillis(untilTime.UnixMilli())
			}
			isDescribed[rule] = true
			sentences = append(sentences, fmt.Sprintf(l.localize("The hub has turned rule %s off until %s.", "清算机构已停用规则 %s，至 %s 自动恢复。"), rule, until))
		}
	}
	return sentences
}
