#!/usr/bin/env python3
"""Opens the page at "/" in Chromium, uses it as people do, and says whether it shows what is true.

    tests/system/page.py                          on a planet of its own
    tests/system/page.py --at localhost:8009 --pictures DIR
                                           on one that runs; a picture of each size and each theme
"""
import argparse
import base64
import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time

from real_nodes import Planet, Redis

SIZES = {"phone": (360, 740), "desk": (1400, 900)}
PATIENCE = 30  # Seconds to wait for the page to show something.


class Browser:
    """Headless Chromium, controlled through its DevTools protocol over two pipes."""

    def __init__(self):
        self.profile = tempfile.TemporaryDirectory()
        theirs_in, self.out = os.pipe()
        self.incoming, theirs_out = os.pipe()

        def adopt():  # Chromium reads descriptor 3 and writes to 4.
            a, b = os.dup(theirs_in), os.dup(theirs_out)
            os.dup2(a, 3)
            os.dup2(b, 4)

        self.process = subprocess.Popen(
            ["chromium", "--headless=new", "--remote-debugging-pipe", "--no-sandbox",
             "--disable-gpu", "--hide-scrollbars", f"--user-data-dir={self.profile.name}",
             "about:blank"],
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, close_fds=False, preexec_fn=adopt)
        os.close(theirs_in)
        os.close(theirs_out)
        self.number = 0
        self.pending = b""
        self.session = None
        self.complaints = []
        target = self.tell("Target.createTarget", url="about:blank")["targetId"]
        attached = self.tell("Target.attachToTarget", targetId=target, flatten=True)
        self.session = attached["sessionId"]
        for domain in ("Page", "Runtime", "Log"):
            self.tell(f"{domain}.enable")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.terminate()
        # Chromium's children outlive it and write to the profile. Its output ends with the last.
        self.process.communicate()
        self.profile.cleanup()

    def tell(self, method, **params):
        self.number += 1
        message = {"id": self.number, "method": method, "params": params}
        if self.session:
            message["sessionId"] = self.session
        os.write(self.out, json.dumps(message).encode() + b"\0")
        while True:
            answer = self.hear()
            if answer.get("id") == self.number:
                if "error" in answer and method == "Runtime.evaluate":
                    return {"result": {}}  # The page is being loaded again.
                if "error" in answer:
                    sys.exit(f"{method}: {answer['error']['message']}")
                return answer["result"]

    def hear(self):
        while b"\0" not in self.pending:
            piece = os.read(self.incoming, 1 << 16)
            if not piece:
                sys.exit("chromium has ended")
            self.pending += piece
        message, self.pending = self.pending.split(b"\0", 1)
        message = json.loads(message)
        said = message.get("params", {})
        if message.get("method") == "Runtime.exceptionThrown":
            details = said["exceptionDetails"]
            self.complaints.append(details.get("exception", {}).get("description", details["text"]))
        if message.get("method") == "Log.entryAdded" and said["entry"]["level"] == "error":
            self.complaints.append(said["entry"]["text"])
        return message

    def show(self, size, theme):
        width, height = SIZES[size]
        self.tell("Emulation.setDeviceMetricsOverride", width=width, height=height,
                  deviceScaleFactor=1, mobile=size == "phone")
        self.tell("Emulation.setEmulatedMedia",
                  features=[{"name": "prefers-color-scheme", "value": theme}])

    def value(self, script):
        answer = self.tell("Runtime.evaluate", expression=script, returnByValue=True)
        if "exceptionDetails" in answer:
            sys.exit(f"{script}: {answer['exceptionDetails']['exception']['description']}")
        return answer["result"].get("value")

    def wait(self, what, script):
        """Waits until the script returns true."""
        end = time.monotonic() + PATIENCE
        while not self.value(script):
            if time.monotonic() > end:
                text = self.value("document.body.innerText")
                sys.exit(f"not within {PATIENCE} s: {what}; the page says:\n{text}")
            time.sleep(0.05)
        print(f"ok: {what}")

    def click(self, selector):
        self.value(f"document.querySelector({json.dumps(selector)}).click()")

    def picture(self, path):
        height = self.value("document.documentElement.scrollHeight")
        width = self.value("innerWidth")
        image = self.tell("Page.captureScreenshot", captureBeyondViewport=True,
                          clip={"x": 0, "y": 0, "width": width, "height": height, "scale": 1})
        path.write_bytes(base64.b64decode(image["data"]))
        print(path)

    def open(self, at):
        self.tell("Page.navigate", url=f"http://{at}/")
        self.wait("the page shows regions", "document.querySelector('#regions > ul > li') !== null")


def use(browser):
    """Cuts off one of three regions. Writes made meanwhile must reach it afterwards."""
    regions, second = "#regions > ul > li", "#regions > ul > li:nth-child(2)"

    def count(selector):
        return f"document.querySelectorAll('{selector}').length"

    def seen(row):
        cell = f"#try tbody tr:nth-child({row}) td:nth-child(3)"
        return f"document.querySelector('{cell}').textContent"

    def is_standby(region):
        return ("document.querySelector('#protection .good')?.textContent"
                f".includes('standby {region}.')")

    def is_span(text):
        return f"/^[0-9.]+ m?s$/.test({text})"

    browser.wait("there are three", f"{count(regions)} === 3")
    browser.wait("each pair has its round trip",
                 "[...document.querySelectorAll('#links strong')]"
                 f".filter((each) => {is_span('each.textContent')}).length === 3")
    browser.wait("the map has them, too", f"{count('#map .name')} === 3")
    browser.wait("the second is the standby", is_standby("eu-west"))
    browser.click(f"{second} .cut")
    browser.wait("two links are cut", f"{count('#links li.cut')} === 2")
    browser.wait("nobody hears from the second, or what it has grows old",
                 f"['down', 'late'].includes(document.querySelector('{second}').className)")
    browser.wait("the third replaces it", is_standby("asia-pac"))
    browser.click("#try button.main")
    browser.wait("the first and the third see a write", f"{is_span(seen(1))} && {is_span(seen(3))}")
    browser.wait("the second does not", f"{seen(2)} === 'not yet'")
    for region in "us-east", "eu-west":
        browser.value(f"fetch('/v1/kv/shared/colour', {{method: 'PUT', body: '{region}', "
                      f"headers: {{'X-Region': '{region}'}}}}).then(() => window.written = '{region}')")
        browser.wait(f"{region} writes an active key", f"window.written === '{region}'")
    browser.click("#heal")
    browser.wait("after the healing it does", is_span(seen(2)))
    browser.wait("the conflict is shown", f"{count('#conflicts button')} === 1")
    browser.wait("the second is the standby again", is_standby("eu-west"))
    browser.click("#conflicts button")
    browser.wait("its loser is restored",
                 "document.querySelector('#conflicts').innerText.includes('Restored')")
    browser.click(f"{regions} .kill")
    browser.wait("the first is killed, and goes dark",
                 f"{count('li.dead')} === 1 && {count('#map .link.dead')} === 2")
    browser.wait("the home has moved, and the time line says so",
                 f"{count('li.home')} === 1 && {count('#failovers .good')} === 1")
    browser.click("li.dead .kill")
    browser.wait("it is revived", f"{count('.dead')} === 0 && {count('.nodes .up')} === 3")
    browser.wait("no fault is left", "document.querySelector('#heal').hidden")


def log_in(browser, redis):
    """Locks the planet while the page is open. Each user then sees what that user may."""

    def says(selector, text):
        return f"document.querySelector('{selector}')?.innerText.includes({json.dumps(text)})"

    def is_shown(selector):
        return f"document.querySelector('{selector}')?.offsetHeight > 0"

    def submit(user, password):
        browser.wait("it asks for a login, and shows nothing else",
                     f"{is_shown('#login')} && !({is_shown('main')})")
        for name, text in (("user", user), ("password", password)):
            browser.value(f"document.querySelector('[name={name}]').value = {json.dumps(text)}")
        browser.click("#login button")

    secret = "pä:ss".encode().decode("latin-1")
    redis.ask(["acl", "setuser", "nobody", "on", ">none"])
    redis.ask(["acl", "setuser", "viewer", "on", ">view", "+admin|monitor"])
    redis.ask(["acl", "setuser", "default", f">{secret}"])
    submit("default", "wrong")
    browser.wait("a wrong password is refused", says("#login", "wrong"))
    submit("default", "pä:ss")
    browser.wait("the right one opens it",
                 f"{says('#account', 'default')} && {is_shown('#regions li')}")
    browser.wait("the password is not kept", "!JSON.stringify(sessionStorage).includes('pä:ss') && "
                 "document.querySelector('[name=password]').value === '' && !localStorage.length")
    browser.wait("nor what the page showed before", "!document.querySelector('#try td').innerText")
    browser.click("#try button.main")
    browser.wait("the user can write", says("#written", "Written"))
    browser.click("#logout")
    submit("viewer", "view")
    browser.wait("a viewer sees the regions", is_shown("#regions li"))
    browser.click("#try button.main")
    browser.wait("but cannot write", says("#written", "Not allowed"))
    browser.click("#regions .kill")
    browser.wait("or kill", says("#failed", "Not allowed"))
    redis.ask(["acl", "deluser", "viewer"])
    browser.wait("a deleted user is logged out", says("#login", "revoked"))
    submit("nobody", "none")
    browser.wait("a user without rights is told so",
                 f"{says('#verdict', 'Not allowed')} && {is_shown('#logout')}")


def take_pictures(browser, folder):
    folder.mkdir(parents=True, exist_ok=True)
    for size in SIZES:
        for theme in ("light", "dark"):
            browser.show(size, theme)
            time.sleep(0.5)  # The page redraws the map.
            browser.picture(folder / f"{size}-{theme}.png")


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--at", metavar="HOST:PORT", help="a node that runs")
    parser.add_argument("--pictures", metavar="DIR", type=pathlib.Path)
    options = parser.parse_args()
    planet = Planet()
    with contextlib.nullcontext(options.at) if options.at else planet as at, Browser() as browser:
        browser.show("desk", "light")
        browser.open(at)
        if not options.at:
            use(browser)
        if options.pictures:
            take_pictures(browser, options.pictures)
        refused = {each for each in browser.complaints if "404" not in each}  # No such key yet.
        if not options.at and not refused:
            log_in(browser, Redis(int(planet.nodes[0]["resp"].rpartition(":")[2])))
            refused = {each for each in browser.complaints if not re.search("status of 40[134]", each)}
        if refused:
            sys.exit("\n".join(refused))


if __name__ == "__main__":
    main()
