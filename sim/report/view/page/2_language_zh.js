// Simplified Chinese. The names of messages, commands, stat fields and error codes stay as they are.
'use strict';

/** The texts of page.html. @type {Record<string, string>} */
const ZH_MARKUP = {
    'Save as a scenario': '保存为场景文件', 'Play or pause (Space)': '播放或暂停（空格键）', Speed: '速度',
    'Speed (< and >). Idle periods are skipped.': '速度（< 和 >）。空闲时段会被跳过。',
    'Previous timeline line (Shift+Left)': '时间线的上一行（Shift+←）', 'Next timeline line (Shift+Right)': '时间线的下一行（Shift+→）',
    'Previous line': '上一行', 'Next line': '下一行', 'Previous event (Left)': '上一个事件（←）', 'Next event (Right)': '下一个事件（→）',
    'Previous event': '上一个事件', 'Next event': '下一个事件', Time: '时间', Help: '帮助', Links: '链路',
    'Keyboard shortcuts and search syntax (?)': '快捷键和搜索语法（?）', 'The cluster at this moment': '此刻的集群',
    'Click a server to crash it, or a link to cut it.': '点击服务器可使其宕机，点击链路可将其切断。',
    '"What if" is off: this page has no simulator.': '本页没有内置模拟器，无法进行假设推演。',
    'Processes, messages and time': '进程、消息与时间', 'Zoom in (+)': '放大（+）', 'Zoom in': '放大', 'Zoom out (-)': '缩小（-）', 'Zoom out': '缩小',
    'Show the whole run (0)': '显示整次运行（0）', 'whole run': '全程', 'Return to the initial view (v)': '回到初始视图（v）', 'key event': '关键事件',
    'Idle periods are shortened. Press to draw them to scale (t)': '空闲时段已被压缩。按下后按实际比例绘制（t）', 'true time': '实际比例',
    'Original run': '原来的运行', 'Changed run': '修改后的运行', 'Find events': '搜索事件',
    'Message types: press one to hide it': '消息类型：点击可隐藏', 'Link to this moment': '生成此刻的链接', 'Process state': '进程状态',
    Scenario: '场景', 'Edit the scenario and': '修改场景，然后', 'run it': '运行', 'Save as a file': '保存为文件', Expectations: '预期',
    'This page has no simulator, so the scenario cannot be changed here. Save it to a file, and run that with the program.':
        '本页没有内置模拟器，无法在这里修改场景。请把场景保存为文件，再用程序运行。',
    'Keyboard shortcuts': '快捷键', 'Play or pause. The key p does the same while a button has the focus.': '播放或暂停。焦点在按钮上时，请改用 p 键。',
    'Play slower or faster.': '减慢或加快播放。', 'Go to a server or a link. Enter then crashes or cuts it.': '选中服务器或链路，再按回车键使其宕机或断开。',
    'Go to the previous or next event.': '跳到上一个或下一个事件。', 'Go to the previous or next line of the timeline.': '跳到时间线的上一行或下一行。',
    'Go to the first or last event.': '跳到第一个或最后一个事件。',
    'Zoom in, zoom out, or show the whole run. Ctrl and the mouse wheel also zoom.': '放大、缩小或显示整次运行。也可以按住 Ctrl 滚动鼠标滚轮来缩放。',
    'Draw idle periods to scale, or shorten them again.': '按实际比例绘制空闲时段，或重新压缩它们。', 'Return to the initial view.': '回到初始视图。',
    'Go to the message that caused the selected event.': '跳到引发所选事件的消息。',
    'Show only the events of the selected client operation. Press again to show all events.': '只显示所选客户端操作的事件。再按一次则显示全部事件。',
    'Search. Press n or N for the next or previous match, and Esc to end the search. In a lesson, n and N move between steps.':
        '搜索。按 n 或 N 跳到下一个或上一个结果，按 Esc 结束搜索。在课程中，n 和 N 用来切换步骤。',
    'How to read the cluster view': '如何看集群视图', 'How to read the diagram': '如何看时序图', 'Search syntax': '搜索语法',
    ['Each card is a process, in the colour of its state. An arrow is a message on its way, and a cross is a message that never arrives. ' +
        'A log entry is pending until it is on the server\'s disk, then durable, and committed when the server knows that a quorum has it. ' +
        'The sign ◆ marks a Byzantine node and the messages that it altered.']:
        '每张卡片是一个进程，颜色表示它的状态。箭头是传输中的消息，叉号是没有送达的消息。日志条目起初是“待定”，写入该服务器的磁盘后是“已落盘”，' +
        '服务器得知法定人数都有了它之后是“已提交”。符号 ◆ 标出拜占庭节点和被它篡改的消息。',
    ['Time runs from left to right. A line between two lanes is a message, from the time it is sent to the time it arrives. A short line that ' +
        'ends between the lanes is a message that never arrives. Grey bands are idle periods, which are drawn shortened. Events that could have ' +
        'influenced the selected event are drawn in full colour, and all others are pale. Thick lines are the chain of messages that led to it.']:
        '时间从左向右推进。两条泳道之间的连线是一条消息，从发出画到送达；中途结束的短线是没有送达的消息。灰色条带是被压缩的空闲时段。' +
        '可能影响所选事件的事件用正常颜色绘制，其余的用浅色。粗线是引发该事件的消息链。',
    'Events that contain all of these words.': '包含所有这些词的事件。',
    'Messages between two processes. "at s1" matches all events that involve s1.': '两个进程之间的消息。"at s1" 匹配所有涉及 s1 的事件。',
    ['Events selected by their order relative to another event. "with" and "after it" also work. The other event must involve the same two ' +
        'processes and the same transaction. A message counts as "before" only if it had already arrived.']:
        '按与另一个事件的先后关系筛选事件，也可以使用 "with" 和 "after it"。另一个事件必须涉及同样的两个进程和同一个事务。只有已经送达的消息才算“在此之前”。',
};

/** The texts of the scripts. @type {Record<string, string>} */
const ZH_SCRIPTS = {
    // Events
    'no response': '尚无答复', acknowledged: '成功', failed: '失败', 'outcome unknown': '结果未知', 'the simulator': '模拟器',
    '{0} sends {1} to {2}, which never arrives': '{0} 向 {2} 发送 {1}，但没有送达', '{0} sends {1} to {2}': '{0} 向 {2} 发送 {1}',
    '{0} receives an unknown message': '{0} 收到一条未知消息', '{0} receives {1} from {2}': '{0} 收到 {2} 发来的 {1}',
    '{0} is {1}': '{0} 的状态变为“{1}”', '{0} requests {1}': '{0} 发起 {1}', 'an operation': '一个操作',
    '{0} finishes {1}: {2}': '{0} 的操作 {1} 结束：{2}', '{0} finishes {1}: {2}, {3}': '{0} 的操作 {1} 结束：{2}，{3}',
    'the link from {0} to {1} is cut': '{0} 到 {1} 的链路断开', 'the link from {0} to {1} is restored': '{0} 到 {1} 的链路恢复',
    '{0} disk: {1}': '{0} 的磁盘：{1}', '{0}: {1} is {2}': '{0}：{1} 变为 {2}', removed: '已删除',
    '{0} event': '{0} 个事件', '{0} events': '{0} 个事件', '{0} row': '{0} 行', '{0} rows': '{0} 行', '{0} process': '{0} 个进程', '{0} processes': '{0} 个进程',
    // The summary of a run
    'The run has no events.': '这次运行没有任何事件。', 'A check is undecided, so the run has neither passed nor failed.': '有一项检查无法判定，这次运行既不算通过，也不算失败。',
    'The expectation held.': '预期成立。', 'Both expectations held.': '两项预期都成立。', 'All {0} expectations held.': '{0} 项预期全部成立。',
    'Expectation failed at {0}: {1}.': '{0} 时预期不成立：{1}。', 'No progress: {0}.': '没有进展：{0}。', 'Violation at {0}: {1}.': '{0} 时出现违例：{1}。',
    '{0} It became likely at {1}: {2}.': '{0}从 {1} 起它就很可能发生：{2}。', 'no new leader took over': '没有新的领导者接任', '{0} later {1} took over': '{0} 后 {1} 接任',
    '{0} later {1} was elected again': '{0} 后 {1} 再次当选', '{0} was elected again at {1}.': '{1} 时，{0} 再次当选。',
    '{0} took over from {1} as leader at {2}.': '{2} 时，{0} 接替 {1} 成为领导者。', 'went down': '退出',
    '{0}, the leader, {1}': '领导者 {0} {1}', '{0} at {1}; {2}.': '{1} 时{0}；{2}。', 'was paused': '被暂停', 'was stopped': '被停止', 'was restarted': '被重启',
    crashed: '宕机', '{0} to {1}': '{0} {1}', '{0} {1} {2}.': '{0} {1} {2}。', '{0} tells {1}.': '{0} 分别告知 {1}。', '{0} and {1}': '{0} 和 {1}',
    '{0} at {1}.': '{1} 时，{0}。', '{0} others': '另外 {0} 个', orders: '命令',
    // The diagram and the panels
    'cut off from {0}': '与 {0} 断开', 'cannot send to {0}': '无法发往 {0}', end: '结束', violation: '违例',
    'share of runs continued from this point that end in the violation': '从此处继续运行，最终出现该违例的比例',
    'Before the start of the run': '运行开始之前', 'Related events': '相关事件', 'Messages that led to this event, newest first': '引发此事件的消息（由近及远）',
    'Messages that {0} received before this event': '{0} 在此事件之前收到的消息', 'Events in the same step': '同一步中的事件',
    sent: '发出', '{0} by {1}': '{0}，由 {1} 发出', arrives: '送达', never: '没有送达', content: '内容', '{0} at {1}, after {2}': '{0} 到达 {1}，用时 {2}',
    field: '字段', original: '原值', altered: '篡改后', 'Altered by a Byzantine node': '被拜占庭节点篡改', 'an unknown message': '一条未知消息',
    '{0} from {1}: {2}': '{1} 发来的 {0}：{2}', 'No state has been recorded yet.': '还没有记录任何状态。', 'Show all {0}': '显示全部 {0}',
    'Matching events': '匹配的事件', Timeline: '时间线', 'No events.': '没有事件。', '✓ held': '✓ 成立', '✗ failed': '✗ 不成立', '… open': '… 未定',
    skipped: '已跳过', '✓ seen': '✓ 已出现', 'not seen': '未出现', 'not reached': '未执行到', Pause: '暂停', Play: '播放', Close: '关闭',
    '{0} from the request to the response': '从请求到答复共 {0}', '{0} from {1} to {2}.': '{0}，从 {1} 到 {2}。', 'seed {0}': '随机种子 {0}',
    'Byzantine voting power: {0} of {1}, tolerated: {2}': '总投票权 {1} 中有 {0} 属于拜占庭节点，可容忍 {2}',
    'Byzantine servers: {0} of {1}, tolerated: {2}': '{1} 台服务器中有 {0} 台是拜占庭节点，可容忍 {2} 台', 'expected loss': '预料之中的失败',
    'failed check: {0}': '未通过的检查：{0}', 'Show all messages again': '重新显示全部消息', 'Follow {0} to its response': '跟踪 {0} 直到答复',
    'The link is now in the address bar.': '链接已写入地址栏。', 'Link copied.': '链接已复制。', 'This page contains no recording.': '本页没有运行记录。',
    'The recording cannot be read: {0}': '无法读取运行记录：{0}',
    // The cluster view
    'Partition:': '网络分区：', client: '客户端', 'twin of {0}': '{0} 的孪生节点', traitor: '叛徒', Byzantine: '拜占庭节点',
    'Start {0} at this moment': '在此刻启动 {0}', 'Crash {0} at this moment': '在此刻让 {0} 宕机', 'session {0}': '会话 {0}', 'on {0}': '在 {0} 上',
    'Heal the link between {0} and {1} at this moment': '在此刻恢复 {0} 与 {1} 之间的链路', '{0} cannot send to {1}.': '{0} 无法向 {1} 发送消息。',
    'Cut the link between {0} and {1} at this moment': '在此刻切断 {0} 与 {1} 之间的链路', committed: '已提交', durable: '已落盘', pending: '待定',
    'snapshot up to {0}': '快照，截至 {0}', '{0} is down. This was its log.': '{0} 已停机，这是它停机前的日志。', Logs: '日志', waits: '等待',
    'has no znode': '节点已不存在', holds: '持有', 'in doubt': '不确定', 'Queue of {0}': '{0} 的队列', free: '空闲', 'does not exist': '不存在',
    'ephemeral {0}': '临时 {0}', 'watch {0}': '监听 {0}', 'and more': '还有更多', 'No server is running.': '没有正在运行的服务器。', 'none yet': '暂无', Znodes: '节点树',
    // What if
    'What would happen': '假设推演', '… without this fault (line {0})?': '如果没有这个故障（第 {0} 行）？', 'You removed the fault of line {0}.': '你去掉了第 {0} 行的故障。',
    '… if this {0} took {1} ms?': '如果这条 {0} 用时 {1} ms？', 'You delayed a {0} by {1} ms at {2}.': '你在 {2} 时把一条 {0} 延迟了 {1} ms。',
    '… if {0} started here?': '如果 {0} 在此刻启动？', 'You started {0} at {1}.': '你在 {1} 时启动了 {0}。',
    '… if {0} crashed here?': '如果 {0} 在此刻宕机？', 'You crashed {0} at {1}.': '你在 {1} 时让 {0} 宕机。',
    '… if the link between {0} and {1} were healed here?': '如果 {0} 与 {1} 之间的链路在此刻恢复？',
    'You healed the link between {0} and {1} at {2}.': '你在 {2} 时恢复了 {0} 与 {1} 之间的链路。',
    '… if the link between {0} and {1} were cut here?': '如果 {0} 与 {1} 之间的链路在此刻断开？',
    'You cut the link between {0} and {1} at {2}.': '你在 {2} 时切断了 {0} 与 {1} 之间的链路。',
    '{0} later {1} took over as leader.': '{0} 后，{1} 接任领导者。', '{0} remained the leader.': '{0} 仍然是领导者。',
    '{0} later {1} was elected again.': '{0} 后，{1} 再次当选领导者。',
    'This text is as you typed it. It is not a part of the changed run.': '这里保留了你输入的内容，修改后的运行并不包含它。',
    'There was no leader when the run ended at {0}.': '运行在 {0} 结束时没有领导者。', 'No check was violated.': '所有检查都通过了。',
    'Back to the original run': '回到原来的运行', 'This page has no simulator, so the run cannot be changed here.': '本页没有内置模拟器，无法在这里修改运行。',
    'You changed the scenario.': '你修改了场景。', 'Line {0}: {1}': '第 {0} 行：{1}', 'The simulator stopped: {0}': '模拟器已停止：{0}',
    'The change has no effect: the run is identical.': '这项修改没有效果：两次运行完全相同。', 'The runs diverge at {0}.': '两次运行从 {0} 起出现差异。',
};

/** The states, groups, fields and fixed values of recordings. @type {Record<string, string>} */
const ZH_TERMS = {
    loading: '加载中', looking: '选举中', syncing: '同步中', following: '跟随者', preparing: '准备中', leading: '领导者', observing: '观察者',
    standalone: '单机模式', readonly: '只读', connecting: '连接中', connected: '已连接', expired: '已过期', closed: '已关闭', down: '停机', paused: '已暂停',
    deliberating: '商议中', retreating: '撤退', attacking: '进攻', changing: '切换视图', accepting: '接受者', proposing: '提议中', settled: '已决定',
    primary: '主节点', backup: '备份节点', server: '服务器', log: '日志', tree: '节点树', stat: '状态信息', session: '会话', watch: '监听', disk: '磁盘',
    role: '角色', leader: '领导者', epoch: '纪元', 'accepted epoch': '已接受纪元', vote: '选票', round: '轮次', last: '最新事务', state: '状态',
    'last zxid seen': '见过的最新 zxid', 'pending requests': '未完成的请求', 'latest events': '最近的事件', general: '将军', order: '命令', heard: '听到的命令',
    attack: '进攻', retreat: '撤退', paxos: 'Paxos', 'has accepted': '已接受', 'has promised': '已承诺', 'knows the decision': '已知决议', prepares: '征求承诺',
    proposes: '提议', replica: '副本', view: '视图', timeout: '超时', request: '请求', sequence: '序号', ledger: '账本', watermarks: '高低水位', 'connection lost': '连接断开', 'fsync completed': '刷盘完成',
    'the process crashed': '进程已宕机', validity: '有效性', agreement: '一致性', expectation: '预期', progress: '进展',
};

/** Scenario keywords, reasons by their codes, and the states of clients and claims. @type {Record<string, string>} */
const ZH_CODES = {
    crash: '宕机', start: '启动', stop: '停止', restart: '重启', pause: '暂停', resume: '恢复运行', slow: '磁盘变慢', wipe: '丢失磁盘数据', isolate: '被隔离',
    break: '连接中断', drop: '丢失消息', hold: '消息滞留', release: '放行消息', partition: '网络分区', heal: '网络恢复', cut: '链路断开', delay: '消息延迟',
    'elected-unopposed': '获得法定票数，且没有其他候选者', 'elected-in-round': '本轮已有法定人数选定了它', 'leader-closed': '领导者关闭了连接',
    'leader-timeout': '与领导者的连接超时', 'learner-timeout': '连接超时', 'quorum-lost': '跟随者不足法定人数', 'leader-down': '无法联系当选的领导者',
    'leader-changed-vote': '当选的领导者已改投另一台服务器', 'leader-silent': '领导者长时间没有发送任何消息', 'data-stale': '磁盘过慢，数据落后超过 syncLimit',
    'leader-refuses': '领导者不接受连接', 'leader-connect-timeout': '未能及时连上领导者', 'leader-looking': '当选的领导者仍在选举中',
    'discovery-timeout': '未能及时连上足够的跟随者', 'epoch-ack-timeout': '新纪元未能及时得到法定人数确认', 'sync-timeout': '未能及时与法定人数完成同步',
    'session-refused': '服务器无法为该客户端建立会话', 'session-ended': '会话已过期或已关闭', 'session-moved': '会话已转移到另一个连接',
    'client-closed': '客户端已关闭连接', 'client-idle': '客户端在会话超时时间内没有发送任何消息', 'client-reconnected': '同一会话建立了新的连接',
    'heartbeats-unconfirmed': '客户端的心跳未能及时得到确认', 'no-leader': '服务器未能及时加入领导者', 'cut-off': '服务器无法重新连上领导者',
    'synced-by-snap': '领导者的快照替换了服务器的节点树', 'synced-by-trunc': '领导者截断了可能与该客户端有关的事务',
    'voter-left': '未能及时连上多数派', 'other-quorum-waits': '同步耗时过长，其他服务器可以组成法定人数',
    connecting: '正在连接', connected: '已连接到', expired: '得知会话已过期', closed: '关闭会话',
    held: '持有', released: '释放', 'in-doubt': '可能失去', lost: '失去',
};

/** @param {string} code */
function zhCode(code) {
    return entryOf(ZH_CODES, code) ?? code;
}

/** The reason of a line, from its code or from the comparison of two votes. @type {LineRule} */
function zhReason({why}, english) {
    const larger = /: larger (id|zxid|epoch)/.exec(english)?.[1];
    return why ? `：${zhCode(why)}` : larger ? `：${larger === 'id' ? 'ID ' : larger === 'zxid' ? 'zxid ' : '纪元'}更大` : '';
}

/** @param {string} [args] of a fault */
function zhArguments(args) {
    return args ? `：${args.replace(/\bfor (?=\d)/, '持续 ')}` : '';
}

/** @type {Record<string, string | LineRule>} */
const ZH_LINES = {
    'sim.fault': ({kind, args, was}) => `${zhCode(kind)}${zhArguments(args)}${was ? `（此前：${term(was)}）` : ''}`,
    'sim.fault-end': ({kind, args}) => `故障“${zhCode(kind)}”结束${zhArguments(args)}`,
    'sim.byzantine': ({to, message, kind, field, original, altered}) =>
        `篡改发给 ${to} 的 ${message}：${original === undefined || altered === undefined ? kind : `${field}=${original} 改为 ${altered}`}`,
    'sim.warmup': '预热结束，定时的场景行开始执行',
    'sim.held': '符合场景第 {line} 行的预期', 'sim.end': '运行结束', 'sim.halt': '自行退出', 'sim.assertion': '断言失败', 'sim.no-effect': '场景第 {line} 行没有效果',
    'sim.violated': ({line, check}) => check ? `未通过检查：${term(check)}` : `不符合场景第 ${line} 行的预期`,
    'sim.operation': ({fate}, english) => {
        const [, operation, time, result] = /^(.*): [a-z ]+ after ([\d.]+\w+)(?:, (.*))?$/s.exec(english) ?? [];
        return operation ? `${term(operation)}：${FATES[Number(fate)]()}，用时 ${time}${result ? `，${term(result)}` : ''}` : english;
    },
    // ZooKeeper
    recovered: '从快照 {snapshot_zxid} 和事务日志加载数据，截至 zxid {zxid}，纪元 {epoch}', looking: '开始第 {round} 轮选举，投票给自己（zxid {zxid}，纪元 {epoch}）',
    votes: (values, english) => `投票给 ${values.leader}（zxid ${values.zxid}）${zhReason(values, english)}`,
    elected: (values, english) => `确认 ${values.leader} 在第 ${values.round} 轮当选${zhReason(values, english)}`,
    'new-epoch': '提议新的纪元 {epoch}', 'accepted-epoch': '把已接受纪元设为 {epoch}', 'current-epoch': '把当前纪元设为 {epoch}',
    syncs: '向 {learner} 发送 {mode}，对方的最新 zxid 是 {zxid}', established: '成为纪元 {epoch} 的领导者：法定人数已同步到 zxid {zxid}',
    serving: '开始在纪元 {epoch} 为客户端服务，数据截至 zxid {zxid}', truncated: '把日志截断到 zxid {zxid}', snapshot: '写入快照 {zxid}（{bytes} 字节）',
    retired: (values, english) => `在纪元 ${values.epoch} 停止服务，zxid 为 ${values.zxid}${zhReason(values, english)}`,
    'peer-refused': (values, english) => `断开与 ${values.peer} 的连接${zhReason(values, english)}`,
    stale: ({stale, ms}) => `${Number(stale) ? '停止' : '恢复'}为客户端服务：数据落后 ${ms}ms`,
    proposes: '发出提案 {zxid}', logged: '已把日志刷盘到 zxid {zxid}', commits: '提交 {name}（zxid {zxid}）', applies: '应用 {name}（zxid {zxid}）',
    'session-opened': '创建会话 {session}', 'session-closed': '关闭会话 {session}，删除 {ephemerals} 个临时节点', 'session-expired': '判定会话 {session} 过期：超时未收到心跳',
    disconnects: (values, english) => `关闭会话 ${values.session} 的连接${zhReason(values, english)}`,
    'watch-fired': '向会话 {session} 发送监听事件 {type} {path}', event: '收到监听事件 {type} {path}（zxid {zxid}）',
    client: ({state, server = ''}, english) => english.startsWith('is disconnected') ? '连接断开' :
        `${zhCode(state)} ${state.startsWith('connect') ? server.split(':')[0] : ''}`.trim(),
    claim: ({state, path, name}) => `${zhCode(state)} ${path}${name ? `（${name}）` : ''}`,
    // The generals, Paxos and PBFT
    traitor: '是叛徒', decided: ({order, value}, english) => order ? `决定${term(order)}` : value ? `得知决议是 "${value}"` : english,
    proposed: '在视图 {view} 提议请求 {request}，序号 {sequence}', 'pre-prepared': '在视图 {view} 接受提案：请求 {request}，序号 {sequence}',
    prepared: '在视图 {view} 已准备：请求 {request}，序号 {sequence}', committed: '在视图 {view} 提交请求 {request}，序号 {sequence}',
    executed: '执行请求 {request}，序号 {sequence}', changing: '要求切换到视图 {view}', entered: '进入视图 {view}', stable: '在序号 {sequence} 形成稳定检查点',
};

/** Each pattern is tied to the start or the end of a text, so that it leaves the data in quotes alone. @type {[RegExp, string][]} */
const ZH_PATTERNS = [
    // Disks
    [/^appends (\d+) bytes? to (\S+)$/, '向 $2 追加 $1 字节'], [/^starts an fsync of (\S+)$/, '开始把 $1 刷盘'], [/^replaces (\S+)$/, '替换 $1'],
    [/^(\d+) bytes?$/, '$1 字节'], [/^(\d+) bytes?, (\d+) durable$/, '$1 字节，已落盘 $2'],
    // ZooKeeper
    [/^(\S+), zxid (\S+), epoch (\d+)$/, '$1，zxid $2，纪元 $3'], [/^timeout (\d+ms), client (\w+)$/, '超时 $1，客户端 $2'],
    [/^timeout (\d+ms)$/, '超时 $1'], [/^createSession timeout/, '创建会话，超时'], [/^closeSession$/, '关闭会话'], [/^error (?=[A-Z]+$)/, '错误 '],
    [/(^| )version (\d+), ephemeral, owned by session (\w+( \(\w+\))?)$/, '$1版本 $2，临时节点，属于会话 $3'], [/(^| )version (\d+)$/, '$1版本 $2'],
    [/" ephemeral$/, '" 临时节点'], [/^((?:\w+: )?)lock /, '$1加锁 '], [/^((?:\w+: )?)release /, '$1释放 '], [/^((?:\w+: )?)register /, '$1注册 '],
    [/^((?:\w+: )?)members /, '$1列出成员 '], [/^((?:\w+: )?)close$/, '$1关闭会话'],
    // The generals, Paxos and PBFT
    [/^((?:\w+: )?)order attack$/, '$1下令进攻'], [/^((?:\w+: )?)order retreat$/, '$1下令撤退'], [/^((?:\w+: )?)propose /, '$1提议 '],
    [/^the chosen value is (.*)$/s, '选定的值是 "$1"'],
    [/ in ballot (\S+)$/, '（编号 $1）'], [/^prepares ballot (\S+)$/, '以编号 $1 征求承诺'], [/^((?:\w+: )?)request times=(\d+)$/, '$1$2 个请求'],
    [/^request (\d+) is at position (\d+)$/, '请求 $1 排在第 $2 位'], [/^request (\d+), pre-prepared/, '请求 $1，预准备'], [/^request (\d+), prepared/, '请求 $1，已准备'],
    [/^request (\d+), committed/, '请求 $1，已提交'], [/^request (\d+), executed/, '请求 $1，已执行'], [/^request (\d+)$/, '请求 $1'], [/ in view (\d+)$/, '（视图 $1）'],
    [/^(\d+), waiting for (\S+)$/, '$1，等待 $2'], [/^(\d+) to (\d+)$/, '$1 至 $2'],
    [/^(\w+) will retreat, but (\w+), the loyal commander, gave the order to attack$/, '$1 决定撤退，而忠诚的司令 $2 下达的命令是进攻'],
];

LANGUAGES.zh = {tag: 'zh-Hans', words: {...ZH_MARKUP, ...ZH_SCRIPTS, ...ZH_TERMS}, lines: ZH_LINES, patterns: ZH_PATTERNS};
