"""Asks Prometheus what the panels of a Grafana dashboard would ask."""

import re


def panels_of(parent):
    for panel in parent.get("panels", []):
        if any(target.get("expr") for target in panel.get("targets", [])):
            yield panel
        yield from panels_of(panel)


def filled(text, values):
    return re.sub(r"\$\{(\w+)(?::\w+)?\}|\$(\w+)", lambda found: values.get(found[1] or found[2], found[0]), text)


def options_of(variable, values, prometheus):
    query = filled(variable["query"], values)
    if found := re.fullmatch(r"label_values\((.*), *(\w+)\)", query, re.DOTALL):
        return {each["metric"][found[2]] for each in prometheus.query(found[1]) if found[2] in each["metric"]}
    series = prometheus.query(re.fullmatch(r"query_result\((.*)\)", query)[1])
    lines = [",".join(f'{name}="{value}"' for name, value in each["metric"].items()) for each in series]
    return {found[1] for line in lines if (found := re.search(filled(variable["regex"], values).strip("/"), line))}


def variables_of(dashboard, prometheus):
    """Returns the dashboard's variables as if "All" were chosen. A variable without options leaves the panels empty, as in Grafana."""
    values = {"__rate_interval": "2m", "__interval": "1m"}
    for variable in dashboard["templating"]["list"]:
        if variable["type"] == "textbox":
            values[variable["name"]] = variable["query"]
        elif variable["type"] == "query":
            options = sorted(options_of(variable, values, prometheus)) or ["nothing"]
            values[variable["name"]] = options[0] if len(options) == 1 else f"({'|'.join(options)})"
    return values


def empty_panels(dashboard, prometheus, needs=all):
    """Titles of the panels that lack data: for one of their queries, or with needs=any for every one."""
    values = variables_of(dashboard, prometheus)
    return [panel["title"] for panel in panels_of(dashboard)
            if not needs(prometheus.query(filled(target["expr"], values)) for target in panel["targets"] if target.get("expr"))]
