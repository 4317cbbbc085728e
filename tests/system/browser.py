"""Drives Chromium for page.py. A condition is JavaScript, which the functions at the end write."""
import base64
import json
import os
import re
import subprocess
import sys
import tempfile
import time

SIZES = {"phone": (360, 740), "desk": (1400, 900)}
PATIENCE = 60  # Seconds to wait for the page to show something.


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
                  features=[{"name": "prefers-color-scheme", "value": theme},
                            {"name": "prefers-reduced-motion", "value": "reduce"}])
        self.settle()

    def value(self, script):
        answer = self.tell("Runtime.evaluate", expression=script, returnByValue=True,
                           awaitPromise=True)
        if "exceptionDetails" in answer:
            sys.exit(f"{script}: {answer['exceptionDetails']['exception']['description']}")
        return answer["result"].get("value")

    def settle(self):
        """Returns after the page has drawn all that it knows now."""
        self.value("new Promise((done) => requestAnimationFrame(() => "
                   "requestAnimationFrame(() => requestAnimationFrame(done))))")

    def until(self, what, script):
        end = time.monotonic() + PATIENCE
        while not self.value(script):
            if time.monotonic() > end:
                text = self.value("document.body.innerText")
                sys.exit("\n".join([f"not within {PATIENCE} s: {what}; the page says:", text,
                                    *self.complaints]))
            time.sleep(0.05)

    def wait(self, what, *scripts):
        """Waits until all scripts return true."""
        self.until(what, " && ".join(f"({script})" for script in scripts))
        print(f"ok: {what}", flush=True)

    def click(self, selector, text=""):
        """Clicks the first such element that has the text, once it is there and not busy."""
        self.until(f"{selector} {text} can be clicked",
                   f"((it) => it?.checkVisibility() && !it.ariaBusy && (it.click(), true))"
                   f"({every(selector)}.find((it) => it.innerText.includes({json.dumps(text)})))")

    def fill(self, within, **fields):
        for name, text in fields.items():
            self.until(f"{within} takes {name}={text}",
                       f"((it) => it && (it.value = {json.dumps(text)}, it.value !== '') && "
                       "it.dispatchEvent(new Event('change')))"
                       f"({every(f'{within} [name={name}]')}[0])")

    def press(self, key):
        self.tell("Input.dispatchKeyEvent", type="keyDown", key=key,
                  text={"Enter": "\r"}.get(key, key if len(key) == 1 else ""))
        self.tell("Input.dispatchKeyEvent", type="keyUp", key=key)

    def picture(self, path):
        height = self.value("document.documentElement.scrollHeight")
        width = self.value("innerWidth")
        image = self.tell("Page.captureScreenshot", captureBeyondViewport=True,
                          clip={"x": 0, "y": 0, "width": width, "height": height, "scale": 1})
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(base64.b64decode(image["data"]))

    def has_no_complaints(self, *statuses):
        """Fails after an exception, or an HTTP error with any other status. "ERR_" is no answer."""
        expected = f"(status of |net::)({'|'.join(map(str, statuses))})"
        others = {each for each in self.complaints if not re.search(expected, each)}
        if others:
            sys.exit("\n".join(others))
        self.complaints.clear()


def every(selector):
    return f"[...document.querySelectorAll({json.dumps(selector)})]"


def count(selector, number):
    return f"{every(selector)}.length === {number}"


def is_shown(selector):
    return f"{every(selector)}.some((it) => it.checkVisibility())"


def says(selector, pattern):
    """Whether the text of such an element fits the regular expression. Spaces stand for any."""
    return (f"{every(selector)}.some((it) => new RegExp({json.dumps(pattern)})"
            ".test(it.innerText.replace(/\\s+/g, ' ')))")
