"""Decides whether a build is worse than a baseline, from the results of alternating rounds."""
import statistics
import typing

# An ANSWER must be equal. A FAULT counts what should never happen. A FIGURE is noisy.
ANSWER, FAULT, FIGURE = "answer", "fault", "figure"
SAME, BETTER, WORSE, INTENDED = "same", "better", "WORSE", "intended"
MARGIN = 1.25  # between the best round of one build and the worst round of the other

# {(program, measure): the reason why this build may be worse}
TRADE_OFFS = {
    ("asks", "fields"): "the reply ends with the added field `unasked`",
}


class Row(typing.NamedTuple):
    program: str
    measure: str
    baseline: str
    build: str
    verdict: str


def exceeds(high, low, resolution):
    """Whether every round of `high` lies above every round of `low`, by more than the margin."""
    return min(high) > max(low) * MARGIN + resolution


def verdict(kind, resolution, baseline, build):
    if kind == ANSWER:
        return SAME if set(build) <= set(baseline) else WORSE
    if kind == FAULT and 0 in (max(baseline), max(build)):
        return WORSE if max(build) > 0 else BETTER if max(baseline) > 0 else SAME
    if exceeds(build, baseline, resolution):
        return WORSE
    return BETTER if exceeds(baseline, build, resolution) else SAME


def shown(kind, values):
    if kind == ANSWER:
        return " / ".join(sorted(set(values)))[:40]
    if min(values) == max(values):
        return f"{values[0]:.4g}"
    return f"{statistics.median(values):.4g} ({min(values):.4g} to {max(values):.4g})"


def rows(program, baseline, build):
    """Each round is {measure: (kind, resolution, value)}. A round that failed lacks measures."""
    for measure in dict.fromkeys(name for results in baseline + build for name in results):
        old, new = ([results[measure] for results in rounds if measure in results]
                    for rounds in (baseline, build))
        if not old or not new:
            continue  # the measure "failed to finish" has the verdict
        kind, resolution, _ = new[0]
        old, new = ([value for _, _, value in side] for side in (old, new))
        result = verdict(kind, resolution, old, new)
        if result == WORSE and (program, measure) in TRADE_OFFS:
            result = f"{INTENDED}: {TRADE_OFFS[program, measure]}"
        yield Row(program, measure, shown(kind, old), shown(kind, new), result)
