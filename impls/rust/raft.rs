// Raft in Rust, over the protocol of docs/reference/protocol.md, without any crate: rustc -O -o raft raft.rs
//
// Names and sections are those of the paper's extended version. JSON is read where it stands: a command is the
// text that raftkit sent, and goes back as it is.

use std::io::{BufRead, Write};

const HEARTBEAT: u64 = 110_000; // microseconds, as all times here
const ELECTION_TIMEOUT: (u64, u64) = (500_000, 800_000);

// -- JSON: the values of an object, and the items of an array, as slices of the text

/// The end of the value that begins at `at`.
fn end_of(text: &str, at: usize) -> usize {
    let (bytes, mut depth, mut in_string, mut i) = (text.as_bytes(), 0, false, at);
    while i < bytes.len() {
        match bytes[i] {
            b'\\' if in_string => i += 1,
            b'"' => in_string = !in_string,
            _ if in_string => {}
            b'{' | b'[' => depth += 1,
            b'}' | b']' if depth > 0 => depth -= 1,
            b'}' | b']' | b',' | b':' if depth == 0 => return i,
            _ => {}
        }
        i += 1;
    }
    i
}

/// What stands between the brackets, cut at commas and colons.
fn parts(text: &str) -> Vec<&str> {
    let (inside, mut found, mut at) = (&text[1..text.len() - 1], vec![], 0);
    while at < inside.len() {
        let end = end_of(inside, at);
        found.push(inside[at..end].trim());
        at = end + 1;
    }
    found
}

fn get<'a>(object: &'a str, name: &str) -> &'a str {
    let pairs = parts(object);
    pairs.chunks(2).find(|pair| pair[0].trim_matches('"') == name).map_or("null", |pair| pair[1])
}

fn number(object: &str, name: &str) -> u64 {
    get(object, name).parse().unwrap_or(0)
}

// -- The log, in Raft's own numbering; a snapshot covers all up to `base`

struct Entry {
    term: u64,
    command: String,
}

fn read_entries(array: &str) -> Vec<Entry> {
    let read = |entry: &&str| Entry { term: number(entry, "term"), command: get(entry, "command").to_string() };
    parts(array).iter().map(read).collect()
}

fn write_entries(entries: &[Entry]) -> String {
    let write = |entry: &Entry| format!(r#"{{"term":{},"command":{}}}"#, entry.term, entry.command);
    format!("[{}]", entries.iter().map(write).collect::<Vec<_>>().join(","))
}

#[derive(PartialEq)]
enum Role {
    Follower,
    Candidate,
    Leader,
}

struct Raft {
    me: usize,
    servers: usize,
    random: u64,
    now: u64,
    out: String,
    // Figure 2, saved
    term: u64,
    voted_for: Option<usize>,
    base: u64,
    base_term: u64,
    entries: Vec<Entry>,
    snapshot: String, // JSON text, as the service gave it to us
    // Figure 2, not saved
    role: Role,
    commit_index: u64,
    last_applied: u64,
    votes: Vec<bool>,
    next_index: Vec<u64>,
    match_index: Vec<u64>,
    is_busy: Vec<bool>,
    election_at: u64,
    heartbeat_at: u64,
}

impl Raft {
    fn new(init: &str) -> Raft {
        let (servers, state) = (number(init, "servers") as usize, get(init, "state"));
        let mut raft = Raft {
            me: number(init, "server") as usize,
            servers,
            random: number(init, "seed"),
            now: number(init, "time"),
            out: String::new(),
            term: 0,
            voted_for: None,
            base: 0,
            base_term: 0,
            entries: vec![],
            snapshot: get(init, "snapshot").to_string(),
            role: Role::Follower,
            commit_index: 0,
            last_applied: 0,
            votes: vec![false; servers],
            next_index: vec![1; servers],
            match_index: vec![0; servers],
            is_busy: vec![false; servers],
            election_at: 0,
            heartbeat_at: 0,
        };
        if state != "null" {
            raft.term = number(state, "term");
            raft.voted_for = get(state, "voted_for").parse().ok();
            raft.base = number(state, "base");
            raft.base_term = number(state, "base_term");
            raft.entries = read_entries(get(state, "entries"));
            raft.commit_index = raft.base; // the service has loaded the snapshot by itself
            raft.last_applied = raft.base;
        }
        raft.postpone_election();
        raft
    }

    fn say(&mut self, line: String) {
        self.out.push_str(&line);
        self.out.push('\n');
    }

    fn send(&mut self, to: usize, method: &str, args: String) {
        let term = self.term;
        self.say(format!(r#"{{"type":"send","to":{to},"method":"{method}","args":{{"term":{term},{args}}}}}"#));
    }

    fn save(&mut self, with_snapshot: bool) {
        let voted_for = self.voted_for.map_or("null".to_string(), |server| server.to_string());
        let snapshot = if with_snapshot { format!(r#","snapshot":{}"#, self.snapshot) } else { String::new() };
        self.say(format!(
            r#"{{"type":"save","state":{{"term":{},"voted_for":{voted_for},"base":{},"base_term":{},"entries":{}}}{snapshot}}}"#,
            self.term, self.base, self.base_term, write_entries(&self.entries)
        ));
    }

    fn last_index(&self) -> u64 {
        self.base + self.entries.len() as u64
    }

    fn term_at(&self, index: u64) -> u64 {
        if index == self.base { self.base_term } else { self.entries[(index - self.base - 1) as usize].term }
    }

    fn compact(&mut self, index: u64, term: u64) {
        let has_it = index <= self.last_index() && self.term_at(index) == term;
        let covered = if has_it { (index - self.base) as usize } else { self.entries.len() };
        self.entries.drain(..covered);
        (self.base, self.base_term) = (index, term);
    }

    // -- Elections (§5.2, §5.4.1)

    fn postpone_election(&mut self) {
        let (least, most) = ELECTION_TIMEOUT;
        self.random = (self.random * 1_664_525 + 1_013_904_223) % (1 << 32);
        self.election_at = self.now + least + self.random * (most - least) / (1 << 32);
    }

    fn observe_term(&mut self, term: u64) {
        if term > self.term {
            (self.term, self.voted_for, self.role) = (term, None, Role::Follower);
            self.save(false);
        }
    }

    fn stand_for_election(&mut self) {
        (self.term, self.voted_for, self.role) = (self.term + 1, Some(self.me), Role::Candidate);
        self.save(false);
        eprintln!("stands for election in term {}", self.term);
        self.postpone_election();
        self.votes = vec![false; self.servers];
        let (me, last) = (self.me, self.last_index());
        let last_term = self.term_at(last);
        for peer in (0..self.servers).filter(|peer| *peer != me) {
            let args = format!(r#""candidate_id":{me},"last_log_index":{last},"last_log_term":{last_term}"#);
            self.send(peer, "request_vote", args);
        }
        self.count_vote(me);
    }

    fn count_vote(&mut self, voter: usize) {
        self.votes[voter] = true;
        if 2 * self.votes.iter().filter(|has_voted| **has_voted).count() > self.servers {
            eprintln!("leads term {}", self.term);
            self.role = Role::Leader;
            self.next_index = vec![self.last_index() + 1; self.servers];
            self.match_index = vec![0; self.servers];
            self.send_heartbeats();
        }
    }

    fn request_vote(&mut self, args: &str) -> String {
        self.observe_term(number(args, "term"));
        let (candidate, last) = (number(args, "candidate_id") as usize, self.last_index());
        let is_free = self.voted_for.is_none() || self.voted_for == Some(candidate);
        let is_complete =
            (number(args, "last_log_term"), number(args, "last_log_index")) >= (self.term_at(last), last);
        let is_granted = number(args, "term") == self.term && is_free && is_complete;
        if is_granted {
            self.voted_for = Some(candidate);
            self.save(false);
            self.postpone_election();
        }
        format!(r#"{{"term":{},"vote_granted":{is_granted}}}"#, self.term)
    }

    // -- The leader's side (§5.3, §7)

    fn send_heartbeats(&mut self) {
        self.heartbeat_at = self.now + HEARTBEAT;
        for peer in (0..self.servers).filter(|peer| *peer != self.me).collect::<Vec<_>>() {
            self.send_entries(peer);
        }
    }

    fn send_entries(&mut self, peer: usize) {
        self.is_busy[peer] = true; // until it replies, or until the next heartbeat
        let (me, prev, base) = (self.me, self.next_index[peer] - 1, self.base);
        if prev < base {
            self.next_index[peer] = base + 1;
            let (term, data) = (self.base_term, &self.snapshot);
            let args = format!(
                r#""leader_id":{me},"last_included_index":{base},"last_included_term":{term},"data":{data}"#
            );
            return self.send(peer, "install_snapshot", args);
        }
        self.next_index[peer] = self.last_index() + 1; // a guess: a refusal corrects it
        let (term, entries) = (self.term_at(prev), write_entries(&self.entries[(prev - base) as usize..]));
        let commit = self.commit_index;
        let args = format!(
            r#""leader_id":{me},"prev_log_index":{prev},"prev_log_term":{term},"entries":{entries},"leader_commit":{commit}"#
        );
        self.send(peer, "append_entries", args);
    }

    fn go_on(&mut self, peer: usize, index: u64) {
        self.is_busy[peer] = false;
        self.next_index[peer] = self.next_index[peer].min(index).max(self.match_index[peer] + 1);
        if self.next_index[peer] <= self.last_index() {
            self.send_entries(peer);
        }
    }

    fn note_match(&mut self, peer: usize, index: u64) {
        self.match_index[peer] = self.match_index[peer].max(index);
        self.advance_commit_index();
        self.go_on(peer, self.next_index[peer]);
    }

    fn advance_commit_index(&mut self) {
        self.match_index[self.me] = self.last_index();
        let mut have = self.match_index.clone();
        have.sort();
        let index = have[(self.servers - 1) / 2];
        if index > self.commit_index && self.term_at(index) == self.term {
            self.commit(index); // only entries of our own term: Figure 8
        }
    }

    fn commit(&mut self, index: u64) {
        self.commit_index = self.commit_index.max(index);
        while self.last_applied < self.commit_index {
            self.last_applied += 1;
            let (index, base) = (self.last_applied, self.base);
            let command = &self.entries[(index - base - 1) as usize].command;
            self.say(format!(r#"{{"type":"apply","index":{index},"command":{command}}}"#));
        }
    }

    // -- The follower's side (§5.3, §7)

    fn follow(&mut self, term: u64) {
        self.observe_term(term);
        self.role = Role::Follower;
        self.postpone_election();
    }

    fn append_entries(&mut self, args: &str) -> String {
        let term = number(args, "term");
        if term < self.term {
            return format!(r#"{{"term":{},"success":false}}"#, self.term);
        }
        self.follow(term);
        let (mut prev, mut entries) = (number(args, "prev_log_index"), read_entries(get(args, "entries")));
        if prev < self.base {
            entries.drain(..entries.len().min((self.base - prev) as usize)); // our snapshot covers these
            prev = self.base;
        } else if prev > self.last_index() || self.term_at(prev) != number(args, "prev_log_term") {
            // Step over all of the conflicting term at once (§5.3, end).
            let same_term = |index: &u64| self.term_at(*index) == self.term_at(prev);
            let last = self.last_index();
            let first = if prev > last { last + 1 } else { (self.base + 1..=prev).find(same_term).unwrap_or(prev) };
            return format!(r#"{{"term":{term},"success":false,"conflict_index":{first}}}"#);
        }
        let vouched = prev + entries.len() as u64;
        let is_new = |(i, entry): (usize, &Entry)| {
            let index = prev + 1 + i as u64;
            index > self.last_index() || self.term_at(index) != entry.term
        };
        if let Some(first) = entries.iter().enumerate().position(is_new) {
            self.entries.truncate((prev - self.base) as usize + first);
            self.entries.extend(entries.drain(first..));
            self.save(false);
        }
        self.commit(number(args, "leader_commit").min(vouched));
        format!(r#"{{"term":{term},"success":true}}"#)
    }

    fn install_snapshot(&mut self, args: &str) -> String {
        if number(args, "term") >= self.term {
            self.follow(number(args, "term"));
            let (index, term) = (number(args, "last_included_index"), number(args, "last_included_term"));
            if index > self.commit_index {
                self.compact(index, term);
                self.snapshot = get(args, "data").to_string();
                (self.commit_index, self.last_applied) = (index, index);
                self.save(true);
                let data = &self.snapshot;
                self.say(format!(r#"{{"type":"apply","index":{index},"term":{term},"snapshot":{data}}}"#));
            }
        }
        format!(r#"{{"term":{}}}"#, self.term)
    }

    // -- Events

    fn take_reply(&mut self, method: &str, peer: usize, args: &str, reply: &str) {
        self.observe_term(number(reply, "term"));
        if number(args, "term") != self.term {
            return; // it is about a term that is over
        }
        match method {
            "request_vote" if self.role == Role::Candidate && get(reply, "vote_granted") == "true" => {
                self.count_vote(peer)
            }
            "append_entries" if get(reply, "success") == "true" => {
                let count = parts(get(args, "entries")).len() as u64;
                self.note_match(peer, number(args, "prev_log_index") + count)
            }
            "append_entries" if number(args, "prev_log_index") > self.match_index[peer] => {
                self.go_on(peer, number(reply, "conflict_index"))
            }
            "install_snapshot" => self.note_match(peer, number(args, "last_included_index")),
            _ => {}
        }
    }

    fn start(&mut self, command: &str) {
        let leads = self.role == Role::Leader;
        if leads {
            self.entries.push(Entry { term: self.term, command: command.to_string() });
            self.save(false);
            for peer in (0..self.servers).filter(|peer| *peer != self.me).collect::<Vec<_>>() {
                if !self.is_busy[peer] {
                    self.send_entries(peer);
                }
            }
        }
        let (index, term) = (self.last_index(), self.term);
        self.say(format!(r#"{{"type":"answer","index":{index},"term":{term},"leader":{leads}}}"#));
        if leads {
            self.advance_commit_index(); // a cluster of one needs nobody else
        }
    }

    fn handle(&mut self, event: &str) {
        self.now = number(event, "time");
        let (args, from) = (get(event, "args"), number(event, "from") as usize);
        let method = get(event, "method").trim_matches('"');
        match get(event, "type").trim_matches('"') {
            "wake" if self.role == Role::Leader => self.send_heartbeats(),
            "wake" if self.now >= self.election_at => self.stand_for_election(),
            "request" => {
                let reply = match method {
                    "request_vote" => self.request_vote(args),
                    "append_entries" => self.append_entries(args),
                    _ => self.install_snapshot(args),
                };
                self.say(format!(r#"{{"type":"reply","reply":{reply}}}"#));
            }
            "reply" => self.take_reply(method, from, args, get(event, "reply")),
            "start" => self.start(get(event, "command")),
            "get_state" => {
                let (term, leads) = (self.term, self.role == Role::Leader);
                self.say(format!(r#"{{"type":"answer","term":{term},"leader":{leads}}}"#));
            }
            "snapshot" if number(event, "index") > self.base => {
                let index = number(event, "index");
                self.compact(index, self.term_at(index));
                self.snapshot = get(event, "snapshot").to_string();
                self.save(true);
            }
            _ => {}
        }
    }
}

fn main() {
    let mut lines = std::io::stdin().lock().lines().map(|line| line.unwrap());
    let mut raft = Raft::new(&lines.next().unwrap());
    loop {
        let wake_at = if raft.role == Role::Leader { raft.heartbeat_at } else { raft.election_at };
        raft.say(format!(r#"{{"type":"wake","at":{wake_at}}}"#));
        raft.say(r#"{"type":"done"}"#.to_string());
        std::io::stdout().write_all(raft.out.as_bytes()).unwrap();
        std::io::stdout().flush().unwrap();
        raft.out.clear();
        match lines.next() {
            Some(event) => raft.handle(&event),
            None => return,
        }
    }
}
