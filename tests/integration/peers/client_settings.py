"""Further librdkafka settings for the clients of a test, such as those of a secured cluster. Child processes inherit them."""

import json
import os

VARIABLE = "MILLRACE_TEST_CLIENT_SETTINGS"


def export(settings: dict[str, str]) -> None:
    os.environ[VARIABLE] = json.dumps(settings)


def inherited() -> dict[str, str]:
    return dict(json.loads(os.environ.get(VARIABLE, "{}")))
