#!/usr/bin/env python3
"""Opens the console in Chromium, uses it as people do, and says whether it shows what is true.

    tests/system/page.py [--deep] [--pictures DIR]    on a planet of its own
    tests/system/page.py --at localhost:8009 [--pictures DIR]
                                                      looks at each view of a cluster that runs
"""
import argparse
import json
import pathlib
import re
import tempfile

from browser import SIZES, Browser, count, every, is_shown, says
from real_nodes import Planet, Redis, distkv, expect, http, must, wait

SPAN = "[0-9.]+ [µm]?s"
MARKUP = "<img src=x onerror=alert(1)>"  # A key and a value that must stay text.
SECOND = "#regions > li:nth-child(2)"
USUAL = 404, 503  # A key does not exist yet, or a region does not answer.


class Console(Browser):
    def __init__(self, at, pictures):
        super().__init__()
        self.at, self.port, self.pictures = at, int(at.rpartition(":")[2]), pictures
        self.show("desk", "light")
        self.open(at)
        self.wait("the page shows regions", is_shown("#regions > li"))

    def open(self, at, view=""):
        self.tell("Page.navigate", url="about:blank")  # Else only the view might change.
        self.tell("Page.navigate", url=f"http://{at}/{view}")

    def visit(self, view):
        self.click(f"nav [href='#{view}']")
        self.until(f"{view} opens", is_shown(f"main.{view}"))

    def look(self, name):
        """Checks what holds for every view, and takes its pictures."""
        self.until(f"{name} is loaded", count(".loading", 0))
        must(not self.value(says("body", r"undefined|NaN|\bnull\b|\[object|Invalid Date")),
             f"{name} shows a hole:\n{self.value('document.body.innerText')}")
        must(self.value(count("img", 0)), f"{name} has made an element of a value")
        if self.pictures:
            self.show("desk", "dark")
            self.picture(self.pictures / f"{name}-dark.png")
        for size, theme in ("phone", "dark"), ("desk", "light"):
            self.show(size, theme)
            if self.pictures:
                self.picture(self.pictures / f"{name}-{size}.png")
            must(self.value("document.documentElement.scrollWidth") <= SIZES[size][0],
                 f"{name} is wider than the {size}")

    def confirm(self):
        self.click("dialog .main")

    def get(self, path, region="us-east"):
        return http(self.port, path, None, {"X-Region": region})[1]

    def put(self, path, value, region="us-east"):
        status, said = http(self.port, f"/v1/kv/{path}", value.encode(), {"X-Region": region})
        must(status in (201, 204), f"PUT {path}: {said}")

    def start(self, path, body):
        """Sends a POST, and does not wait for its answer."""
        options = json.dumps({"method": "POST", "body": json.dumps(body)})
        self.value(f"void fetch('{path}', {options})")


def look_around(page, prefix):
    """Opens each view by its key."""
    for view, letter in page.value(f"{every('nav a')}.map((it) => "
                                   "[it.hash.slice(1), it.ariaKeyShortcuts])"):
        page.press(letter)
        page.wait(f"the key {letter} opens {view}", is_shown(f"main.{view} .card"))
        page.look(f"{prefix}{view}")


def see_the_planet(page):
    page.visit("planet")
    page.wait("three regions are there, and on the map",
              count("#regions > li", 3), count("#map .name", 3))
    page.wait("each pair has its round trip",
              *(says(f"#links tbody tr:nth-child({row}) strong", SPAN) for row in (1, 2, 3)))
    # On this map, 30° north is at 39 % of the height, and Europe in the middle of the width.
    page.wait("Virginia to Tokyo stays in the north, and crosses the Pacific", """
        ((link, map) => Array.from({length: 101}, (_, i) =>
             link.getPointAtLength(link.getTotalLength() * i / 100)).every(({x, y}) =>
             y < map.height * 0.39 && Math.abs(x / map.width - 0.5) > 0.2))(
         document.querySelector('[data-link="us-east asia-pac"] .link'),
         document.querySelector('#map svg').viewBox.baseVal)""")
    for fault, within in ("slow", "#links"), ("cut", "#links"), ("skew", "#regions"):
        button = f"{within} button.{fault}"
        page.click(button)
        page.wait(f"a button makes the fault {fault}", count(f"{button}[aria-pressed=true]", 1),
                  says("#timeline", f"Faults: {fault} us-east"))
        page.click(button)
        page.wait("and takes it back", count("#heal", 0))
    for theme, paper in ("light", "245, 246, 249"), ("dark", "12, 17, 28"), ("system", "245, 246"):
        page.click("#theme")
        page.wait(f"the theme is {theme}", says("#theme", theme),
                  f"getComputedStyle(document.body).backgroundColor.includes('{paper}')")


def manage_keyspaces(page):
    page.visit("keyspaces")
    page.wait("keyspaces have their mode, protection and RPO",
              says("[data-name=default]", "primary us-east .* protected standby .* nothing"),
              says("[data-name=shared]", "active every region"))
    page.fill("#create", name="no good")
    page.click("#create button")
    page.wait("the cluster's refusal is shown", says("#failed", "name"))
    page.fill("#create", name="carts", partitions="1")
    page.click("#create button")
    page.wait("a new keyspace is protected, and shows its copies",
              says("[data-name=carts]", "protected"), says("#keyspace", "eu-west following"))
    page.click("#comparison button")
    page.wait("its regions are compared", says("#comparison", "carts 1 equal us-east,eu-west,asia-pac"))
    page.click("#keyspace button", "Move")
    page.confirm()
    page.wait("its home moves", says("[data-name=carts]", "primary eu-west"))
    page.look("keyspaces")
    page.has_no_complaints(*USUAL, 400)


def browse_keys(page, redis):
    for words in ("hset user:1 name Ada age 36", "sadd tags tea", "zadd ranks 1.5 ada",
                  "rpush jobs first second", "xadd log 7-1 level info", "pfadd seen a b c",
                  "set raw\xff \x00\xfe ex 900", "set stock 1", "set order tea", "decr stock",
                  "hset user:1 name Bob"):
        redis.ask(words.split())
    redis.ask(["set", MARKUP, MARKUP])
    page.visit("keys")
    for key, shown in (("tags", "set .* tea"), ("ranks", "zset .* ada 1.5"),
                       ("jobs", "2 elements .* 1 second"), ("log", "7-1 level=info"),
                       ("seen", "HyperLogLog .* about 3"), ("raw\\xff", r"in 1\d min \\x00\\xfe"),
                       (MARKUP, f"string .* {MARKUP[:16]}"), ("user:1", "hash .* name Bob")):
        page.click("#keys .opener", key)
        page.wait(f"the key {key} shows its value and history", says("#value", shown),
                  is_shown("#history .opener"), count("img", 0))
    page.click("#history tr:last-child .opener")
    page.wait("an earlier version opens", says("#value", "as of .* name Ada"))
    page.click("#keys .opener", "stock")
    page.until("stock opens", says("#value h2", "stock"))
    page.fill("#trace", also="order")
    page.click("#trace button")
    page.wait("the trace has each write after its cause",
              says("#trace", "#2 .* order set tea .* #1 #3 .* stock incrby 0 .* #2"))
    page.look("keys")
    page.press("/")
    for key in (*"ta*", "Enter"):  # In a field, these letters open no view.
        page.press(key)
    page.wait("a pattern, typed at the keyboard, finds one key", count("#keys .opener", 1))
    page.fill("#command", line="SET table 'two words'")
    page.click("#command button")
    page.wait("a command makes another", says("#command pre", "OK"), count("#keys .opener", 2))
    page.value("document.querySelector('#keys .opener').focus()")
    page.press("ArrowDown")
    page.wait("an arrow goes to the next row", "document.activeElement.innerText === 'tags'")
    redis.ask(["mset", *(word for i in range(300) for word in (f"many{i}", "x"))])
    page.fill("#keys", match="many*")
    page.click("#keys button")
    page.until("the keys are found", says("#keys .opener", "many"))
    page.click("#next")
    page.wait("a long list has pages", says("#keys", r"many\d.*First page"))
    page.fill("#keys", keyspace="shared")
    page.until("shared opens", says("#command h2", "shared"))
    for line, key, shown in (("FLAG ENABLE sale", "sale", "flag .* enabled"),
                             ("RWSET ADD team ada", "team", "remove-wins-set .* ada")):
        page.fill("#command", line=line)
        page.click("#command button")
        page.click("#keys .opener", key)
        page.wait(f"the active key {key} shows its value", says("#value", shown))
    page.has_no_complaints(*USUAL)


def edit_keys(page, redis):
    def open_key(key):
        page.value(f"location.hash = 'keys?key={key}'")
        page.until(f"{key} opens", f"{says('#value h2', key)} && {is_shown('#delete')}")

    def save(text):
        page.fill("#editor", text=text)
        page.click("#editor .main")

    def becomes(words, wanted):
        wait(f"{words} gives {wanted}", lambda: redis.ask(words.split()) == wanted)
        print(f"ok: {words} gives {wanted}", flush=True)

    redis.ask(["set", "doc", '{"id":12345678901234567890,"tags":[],"a":{"b":"x, y"}}', "ex", "900"])
    open_key("doc")
    page.wait("JSON is indented, and keeps a large number", json.dumps(
        '{\n  "id": 12345678901234567890,\n  "tags": [],\n  "a": {\n    "b": "x, y"\n  }\n}') +
        " === document.querySelector('#value .json').textContent")
    page.click("#value .edit")
    page.look("keys-json")
    redis.ask(["set", "doc", "theirs", "keepttl"])
    save("mine")
    page.wait("an edit does not overwrite another's", says("#failed", "changed meanwhile"),
              says("#value pre", "theirs"))
    page.click("#editor button", "Cancel")
    page.click("#value .edit")
    save("mine")
    becomes("get doc", "mine")
    page.click("#expire button", "Never")  # It is there only if the key has kept its lifetime.
    becomes("ttl doc", ":-1")
    redis.ask(["rpush", "jobs", "first"])
    redis.ask("hexpire user:1 900 fields 1 age".split())
    for key, fields, rows, changed, words, wanted in (
            ("user:1", {"Field": "zip", "Value": "1"}, 3, "Eve", "hmget user:1 age name zip",
             ["*", "Eve", "Bob", "$-1"]),
            ("ranks", {"Member": "bob", "Score": "9"}, 2, "2", "zrange ranks 0 -1 withscores",
             ["*", "ada", "2"]),
            ("jobs", {"Item": "second"}, 4, "zero", "lrange jobs 0 -1", ["*", "zero", "second", "first"]),
            ("tags", {"Member": "wine"}, 2, None, "scard tags", ":1"),
            ("log", {"Field": "level", "Value": "warn"}, 2, None, "xlen log", ":1")):
        open_key(key)
        page.fill("#add", **fields)
        page.click("#add button")
        page.until(f"{key} has a new element", count("#value tbody tr", rows))
        page.click("#value tbody tr:last-child .delete")
        page.confirm()
        page.until(f"{key} has lost one", count("#value tbody tr", rows - 1))
        if changed:
            page.click("#value tbody .edit")
            page.look(f"keys-{key.partition(':')[0]}")
            save(changed)
        becomes(words, wanted)
    must(redis.ask("hpersist user:1 fields 1 age".split()) == ["*", ":1"], "an edit has ended a lifetime")
    page.click("#delete")
    page.confirm()
    becomes("exists log", ":0")


def survey_keys(page, redis):
    redis.ask(["mset", *(word for i in range(4000) for word in (f"cart:{i % 4}:{i}", "x"))])
    redis.ask(["set", "cart:1:large", "x" * 50_000])
    page.click("#keys .tab", "tree")
    page.wait("the tree says that it has read a part", says("#keys", r"cart: \d,\d+\+ .* Only"))
    page.click("#more")
    page.wait("and then all", says("#keys", "cart: 4,001 .* All"))
    page.look("keys-tree")
    page.click("#keys .opener", "cart:")
    page.click("#more")
    page.wait("a prefix opens", says("#keys", "cart:1: 1,001 .*cart:0: 1,000"))
    page.click("#keys .tab", "largest")
    page.wait("the largest key comes first", says("#keys tbody tr:first-child", r"cart:1:large 4\d\.\d KiB"))
    page.look("keys-largest")
    page.has_no_complaints(*USUAL)


def see_heat(page, redis):
    slot = int(redis.ask(["cluster", "keyslot", "stock"])[1:])
    page.visit("partitions")
    distkv(page.at, "keyspace set default partitions=8")
    page.wait("the node of the home leads all 8 partitions", count(".tiles li", 8),
              f"{every('.tiles strong')}.every((it) => it.innerText === 'n1')")

    def is_hot():
        redis.send(*[["get", "stock"]] * 2000)
        for _ in range(2000):
            redis.read()
        return page.value(f"{says('#hot', 'stock')} && {count('.tiles .hot', 1)}")

    wait("the heat is shown", is_hot)
    page.click(".tiles .hot a")
    page.wait("the hot partition is that of the hot key",
              says("#partitions dl", f"Slots {slot - slot % 2048} to .* node 1 in us-east"))
    page.look("partitions")
    page.visit("events")
    page.wait("the events have the splits, and who asked for them", says(
        "#events", "has split; it now has 8 .* name=default partitions=8 .*default"))


def follow_an_index(page):
    page.visit("views")
    page.fill("#index", name="by_age", match="user:*", field="age")
    page.click("#index button")
    page.wait("a new index follows its source", says("#views", "by_age index of age .* following"))
    expect("it finds the key", "user:1" in page.get("/v1/indexes/default/by_age"))
    page.look("views")
    page.click("#views .rebuild")
    page.wait("it is rebuilt", says("#said", "rebuilt"))
    page.click("#views .drop")
    page.click("dialog button", "Cancel")
    expect("Cancel drops nothing", "by_age" in page.get("/v1/views"))
    page.click("#views .drop")
    page.confirm()
    page.wait("it is dropped", says("#views", "no views"))


def back_up(page):
    page.visit("backups")
    page.wait("carts has no backup", says("[data-name=carts]", "never"))
    with tempfile.TemporaryDirectory() as place:
        distkv(page.at, f"backup run {place} --keyspace carts")
    page.wait("then it has one", says("[data-name=carts]", "ago|just now"))
    http(page.port, "/v1/keyspaces/carts/last-backup", b'{"until":1,"every_s":1}')
    page.wait("an overdue one shows in the verdict too", says("[data-name=carts]", "overdue"),
              says("#verdict.bad", "'carts' is overdue"), f"!{says('#verdict', 'Healthy')}")
    page.look("backups")
    http(page.port, "/v1/keyspaces/carts/last-backup", b'{"until":1,"every_s":0}')


def answer(level, column):
    return f"[data-level={level}] td:nth-child({column + 1})"


def compare_levels(page):
    page.visit("levels")
    page.fill("#compare", value="one", timeout="30s")
    page.click("#compare .main")
    page.wait("in Tokyo, the home answers a strong read, and Tokyo an eventual one",
              says(answer("strong", 3), f"one {SPAN} from us-east, current"),
              says(answer("eventual", 3), "from asia-pac"), says(answer("session", 3), "^one"),
              says(answer("none", 3), "no such key"), says(answer("strong", 2), "^one"))
    page.look("levels")
    wait("eu-west has it", lambda: page.get("/v1/kv/default/greeting", "eu-west") == "one")


def see_transactions(page):
    page.visit("transactions")
    distkv(page.at, "keyspace set default partitions=8 --wait")  # Only then are they two partitions' keys.
    # Each waits for the standby while it holds its keys, and the next one follows at once.
    page.value("""void (window.paying = (async () => {
        while (!window.hasPaid) {
          await fetch('/v1/txn/default',
                      {method: 'POST', body: '{"commands":[["DECR","ada"],["INCR","bob"]]}'});
        }
      })())""")
    page.wait("a transaction is shown with a key that it holds",
              says("#transactions tbody", r"default .* (ada|bob) partition \d+, node 1"))
    page.look("transactions")
    page.value("window.hasPaid = true, window.paying")


def cut_off_a_region(page):
    """Writes made meanwhile must reach it afterwards."""
    seen = "#try tbody tr:nth-child({}) td:nth-child(3)".format
    page.visit("planet")
    page.click(f"{SECOND} .cut")
    page.wait("two links are cut", count("#links tr.cut", 2), count("#map .link.cut", 2))
    page.wait("the second is unreachable, or its copy grows old",
              is_shown(f"{SECOND}:is(.unreachable, .late)"))
    page.wait("the third replaces it as the standby",
              says("#timeline", "default: protected; home us-east, standby asia-pac"))
    page.click("#try .main")
    page.wait("the first and the third see a write", says(seen(1), SPAN), says(seen(3), SPAN))
    page.wait("the second does not", says(seen(2), "not yet"))
    page.visit("levels")
    page.click("#compare button", "Only read")
    page.wait("its eventual read is marked, and its bounded read fails",
              says(answer("eventual", 2), "one older"), says(answer("bounded", 2), "no answer"))
    page.look("levels-cut")
    for key in "colour", "size":
        page.put(f"shared/{key}", MARKUP)
        page.put(f"shared/{key}", "blue", "eu-west")
    page.visit("planet")
    page.click("#heal")
    page.wait("after the healing it sees the write", says(seen(2), SPAN))


def restore_losers(page):
    page.visit("conflicts")
    page.wait("both conflicts are shown", count("#conflicts tbody button", 2),
              says("#conflicts", f"colour {MARKUP[:16]}.* us-east.* blue eu-west"),
              says("#merged", "size last-writer"))
    page.look("conflicts")
    wait("us-east has merged them", lambda: page.get("/v1/kv/shared/colour") == "blue")
    page.put("shared/size", "large")
    page.click("#conflicts tr:has([href$=colour]) button")
    page.wait("a loser is restored", count("#conflicts .badge.good", 1))
    page.click("#conflicts tr:has([href$=size]) button")
    page.confirm()
    page.wait("a winner that has changed is overwritten after a question",
              count("#conflicts .badge.good", 2))
    wait("both keys have the loser", lambda: all(
        page.get(f"/v1/kv/shared/{key}") == MARKUP for key in ("colour", "size")))
    page.visit("keyspaces")
    page.wait("the second is the standby again", says("[data-name=default]", "standby eu-west no"))
    page.has_no_complaints(*USUAL, 400, 409)


def kill_the_home(page):
    distkv(page.at, "keyspace set default failover=lossless")
    page.visit("planet")
    page.click("#regions .kill")
    page.wait("the first is killed, and goes dark",
              count("li.dead", 1), count("#map .link.dead", 2))


def see_the_failover(page):
    page.wait("the home has moved, and the time line tells it", says("li.home", "default"),
              says("#timeline .failover.good", "of default: us-east → .* Nothing was lost"))
    page.look("failover")


def revive(page):
    page.click("li.dead .kill")
    page.wait("it is revived", count(".dead", 0), count("ul.nodes .up", 3), count("#heal", 0))


def lose_writes(page):
    """The home dies with three writes to an async keyspace that no other region has."""
    distkv(page.at, "keyspace create notes regions=us-east,eu-west partitions=1 acknowledge=async")
    page.put("notes/first", "title")
    wait("the copy in eu-west has it", lambda: re.search(
        '"title".*"EU-WEST"', page.get("/read/first?keyspace=notes", "eu-west")))
    page.visit("planet")
    page.click(f"{SECOND} .cut")
    page.wait("eu-west is cut off again", count("#links tr.cut", 2))
    wait("asia-pac is the standby", lambda: '"protected","standbys":["asia-pac"]' in
         page.get("/v1/keyspaces/default"))
    for key in "abc":
        page.put(f"notes/{key}", "draft")
    kill_the_home(page)
    page.click(f"{SECOND} .cut")
    see_the_failover(page)
    wait("eu-west could take notes", lambda: '"forced"' in
         page.get("/v1/regions/us-east/failover?keyspace=notes", "eu-west"))
    distkv(page.at, "failover run us-east")
    page.wait("it also tells a loss", says("#timeline .failover.bad", "of notes.* may be lost"))
    page.look("failover")
    revive(page)


def resolve_orphans(page):
    page.click("#timeline a", "orphans")
    page.wait("the lost writes are listed", count("#orphans .apply", 3))
    page.wait("the verdict names them", says("#verdict.bad", "orphans"), f"!{says('#verdict', 'Healthy')}")
    page.click("#orphans tr:has([href$='=a']) .apply")
    page.wait("one is applied", says("#orphans .badge", "applied"), count("#orphans .apply", 2))
    page.click("#orphans tr:has([href$='=b']) .discard")
    page.confirm()
    page.wait("one is discarded", says("#orphans .badge", "discarded"), count("#orphans .apply", 1))
    page.look("orphans")
    page.click("#orphans form button")
    page.confirm()
    page.wait("a rule resolves the rest", says("#orphans", "0 open, 3 resolved"))
    expect("the keys are as decided",
           [http(page.port, f"/v1/kv/notes/{key}?level=strong")[0] for key in "abc"] ==
           [200, 404, 200])
    page.has_no_complaints(*USUAL)


def explain_requests(page):
    page.visit("requests")
    page.fill("#explain", command="SET", key="secret-key", region="asia-pac")
    page.click("#explain button")
    page.wait("a write from Tokyo opens its waterfall, with the light on its way",
              says("#waterfall", f"SET in default .* Light in glass {SPAN}, [1-9]"),
              says("#waterfall .steps", "us-east, node 1 .* raft"),
              is_shown("#waterfall .track .own"))
    written = f"#kept .opener[href*='{page.value('location.hash').partition('=')[2]}']"
    page.look("requests")
    page.fill("#explain", command="GET", key="nothing", level="eventual")
    page.click("#explain button")
    page.wait("so does a read of a missing key", says("#waterfall h2", "GET in default"))
    page.wait("the list has the write, and not its key", is_shown(written),
              f"!{says('#kept, #waterfall', 'secret-key')}")
    page.click("#pause")
    page.click(written)
    page.wait("the list pauses, and a click opens the write again",
              says("#pause", "Resume"), says("#waterfall h2", "SET"))
    page.click("#pause")
    page.click("#kept .tab", "sampled")
    page.wait("a filter leaves it out", says("#kept .tab[aria-current]", "sampled"),
              count(written, 0))
    page.has_no_complaints(*USUAL)


def play_the_shop(page):
    page.visit("planet")
    page.click("#shop", "Start the shop")
    page.wait("the shop runs, and a region has its load", says("#scenarios", "shop running"),
              is_shown("#scenarios .events li"), says("#regions .traffic", r"[1-9]\d* requests/s"))
    page.look("shop")
    page.click("#shop", "Stop shop")
    page.wait("it stops", says("#scenarios", "shop stopped"), says("#shop", "Start"))
    page.start("/v1/dev/scenarios", {"name": "shop"})
    page.wait("a run that another client has started shows too", says("#shop", "Stop shop"))
    page.click("#shop", "Stop shop")
    page.fill("#scenarios", name="partition")
    page.click("#scenarios button", "Play")
    page.wait("a scenario tells its faults", says("#scenarios", "partition running"),
              is_shown("#scenarios .events .warn"), says("#timeline", "Faults: cut .*asia-pac"))
    page.look("scenario")
    page.click("#shop", "Stop partition")
    page.wait("stopping it heals", says("#scenarios", "partition stopped"), count("#heal", 0))
    page.has_no_complaints(*USUAL)


def log_in(page, redis):
    """Locks the planet while the page is open. Each user then sees what that user may."""

    def submit(user, password):
        page.wait("it asks for a login, and shows nothing else",
                  is_shown("#login"), count("header, nav, .card:not(#login)", 0))
        page.fill("#login", user=user, password=password)
        page.click("#login button")

    page.visit("planet")
    secret = "pä:ss".encode().decode("latin-1")
    redis.ask(["acl", "setuser", "nobody", "on", ">none"])
    redis.ask(["acl", "setuser", "viewer", "on", ">view", "+admin|monitor"])
    redis.ask(["acl", "setuser", "default", f">{secret}"])
    submit("default", "wrong")
    page.wait("a wrong password is refused", says("#login", "wrong"))
    page.look("login")
    submit("default", "pä:ss")
    page.wait("the right one opens it", says("#account", "default"), is_shown("#regions li"))
    page.wait("the password is not kept",
              "!JSON.stringify([sessionStorage, localStorage]).includes('pä:ss')")
    page.wait("nor what the page showed before", count("#try td", 0))
    page.click("#try .main")
    page.wait("the user can write", says("#written", "Written"))
    page.click("#logout")
    submit("viewer", "view")
    page.wait("a viewer sees the regions", says("#account", "viewer"), is_shown("#regions li"))
    page.click("#try .main")
    page.wait("but cannot write", says("#failed", "Not allowed"))
    page.click("#failed button")
    page.until("the error is closed", count("#failed button", 0))
    page.click("#regions .kill")
    page.wait("or kill", says("#failed", "Not allowed"))
    page.visit("keys")
    page.wait("or list keys", says("#keys .error", "Not allowed"))
    redis.ask(["acl", "deluser", "viewer"])
    page.wait("a deleted user is logged out", says("#login", "revoked"))
    submit("nobody", "none")
    page.wait("a user without rights is told so", says("#verdict", "Not allowed"),
              is_shown("#logout"))
    page.has_no_complaints(*USUAL, 401, 403)


def use(page, resp, is_deep):
    look_around(page, "empty-")
    see_the_planet(page)
    if is_deep:
        manage_keyspaces(page)
        browse_keys(page, Redis(resp))
        edit_keys(page, Redis(resp))
        survey_keys(page, Redis(resp))
        see_heat(page, Redis(resp))
        follow_an_index(page)
        back_up(page)
    explain_requests(page)
    compare_levels(page)
    see_transactions(page)
    cut_off_a_region(page)
    restore_losers(page)
    if is_deep:
        lose_writes(page)
        resolve_orphans(page)
        play_the_shop(page)
    else:
        kill_the_home(page)
        see_the_failover(page)
        revive(page)
    log_in(page, Redis(resp))


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--at", metavar="HOST:PORT", help="a node that runs")
    parser.add_argument("--deep", action="store_true", help="use the buttons of all views")
    parser.add_argument("--pictures", metavar="DIR", type=pathlib.Path)
    options = parser.parse_args()
    if options.at:
        with Console(options.at, options.pictures) as page:
            look_around(page, "")
            page.has_no_complaints(*USUAL)
        return
    planet = Planet()
    with planet as at:
        # While Chromium starts on a busy machine, the home may seem silent. It must stay the home.
        distkv(at, "keyspace set default failover=manual --yes")
        with Console(at, options.pictures) as page:
            use(page, int(planet.nodes[0]["resp"].rpartition(":")[2]), options.deep)


if __name__ == "__main__":
    main()
