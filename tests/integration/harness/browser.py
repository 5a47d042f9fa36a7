"""A real browser, Debian's Chromium, and a client of the JSON API, for the tests of the console."""

import base64
import collections.abc
import json
import os
import shutil
import ssl
import typing
import urllib.error
import urllib.parse
import urllib.request

import harness
from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.remote.webelement import WebElement

# Without these, Chromium looks up and contacts hosts of its maker.
QUIET_FLAGS = ("--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
               "--disable-component-update", "--disable-sync", "--no-proxy-server")


class Browser:
    def __init__(self, *flags: str, host: str = "127.0.0.1") -> None:
        """The browser reaches no other host than `host`."""
        flags = (*flags, f"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE {host}")
        options = webdriver.ChromeOptions()
        options.binary_location = shutil.which("chromium") or "chromium"
        for flag in (*QUIET_FLAGS, *flags, *(["--no-sandbox"] if os.geteuid() == 0 else [])):
            options.add_argument(flag)
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        self.driver = webdriver.Chrome(service=Service(shutil.which("chromedriver") or "chromedriver"), options=options)
        self.resize(1440, 900)

    def close(self) -> None:
        self.driver.quit()

    def resize(self, width: int, height: int, scale: int = 1) -> None:
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                    {"width": width, "height": height, "deviceScaleFactor": scale, "mobile": width < 600})

    def set_color_scheme(self, scheme: str) -> None:
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": scheme}]})

    def open(self, base: str, page: str = "", /, **parameters: str) -> None:
        self.driver.get(f"{base}/#/{page}?{urllib.parse.urlencode(parameters)}")

    def find(self, selector: str) -> WebElement:
        return self.driver.find_element(By.CSS_SELECTOR, selector)

    def texts(self, selector: str) -> list[str]:
        """Reads all elements in one step, because the page may redraw itself at any time."""
        return list(self.driver.execute_script("return [...document.querySelectorAll(arguments[0])].map(each => each.innerText)", selector))

    def text(self, selector: str = "body") -> str:
        return "\n".join(self.texts(selector))

    def wait_for(self, condition: collections.abc.Callable[[], object], what: str) -> None:
        try:
            harness.wait_until(condition, what, 60, pause=0.05)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.driver.current_url}\n{self.text()[:3000]}\n{self.errors()}") from None

    def wait_for_text(self, part: str, selector: str = "body") -> None:
        self.wait_for(lambda: part in self.text(selector), f"'{part}' in {selector}")

    def errors(self) -> list[str]:
        """Returns the errors and warnings on the browser's console since the last call."""
        return [entry["message"] for entry in self.driver.get_log("browser") if entry["level"] in ("SEVERE", "WARNING")]


class Reply(typing.NamedTuple):
    status: int
    text: str

    @property
    def json(self) -> dict[str, typing.Any]:
        return dict(json.loads(self.text))


def http_request(url: str, login: str | None = None, headers: dict[str, str] | None = None, method: str = "GET",
                 tls: ssl.SSLContext | None = None) -> Reply:
    """`login` is USER:PASSWORD."""
    headers = {**(headers or {}), **({"Authorization": "Basic " + base64.b64encode(login.encode()).decode()} if login else {})}
    try:
        with urllib.request.urlopen(urllib.request.Request(url, headers=headers, method=method), timeout=30, context=tls) as response:
            return Reply(response.status, response.read().decode())
    except urllib.error.HTTPError as error:
        with error:
            return Reply(error.code, error.read().decode())
