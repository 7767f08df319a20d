"""Formats the results of several systems as a table, a chart or JSON."""

import collections
import dataclasses
import html
import json
import math
import statistics
import typing


@dataclasses.dataclass(frozen=True)
class Figure:
  """A measured quantity."""
  name: str
  unit: str = ''
  more_is_better: bool = False
  goal: float = 0  # target ratio, or 0 for none


class Results:
  """Holds the measured values of each Figure for each benchmarked system.

  The first system is compared with the best of the others in the same run.
  """

  def __init__(self, systems: typing.Sequence[str]) -> None:
    self._systems = list(systems)
    self._samples: typing.Dict[
        Figure, typing.Dict[str, typing.List[float]]] = (
            collections.defaultdict(lambda: collections.defaultdict(list)))

  def add(self, figure: Figure, system: str, value: float) -> None:
    """Adds one sample."""
    if system not in self._systems:
      self._systems.append(system)
    self._samples[figure][system].append(value)

  def ratio(self, figure: Figure) -> typing.Optional[float]:
    """Returns how many times better the first system is than the best other.

    Returns None if there is no other system or a median is 0.
    """
    medians = {system: statistics.median(values)
               for system, values in self._samples[figure].items()}
    ours = medians.pop(self._systems[0], None)
    if ours is None or not medians:
      return None
    if not ours or not all(medians.values()):
      return None
    if figure.more_is_better:
      return ours / max(medians.values())
    return min(medians.values()) / ours

  def table(self) -> str:
    """Returns a Markdown table of the medians and ranges."""
    lines = ['| | %s | better by | goal |' % ' | '.join(self._systems),
             '|---' * (len(self._systems) + 3) + '|']
    for figure, by_system in self._samples.items():
      ratio = self.ratio(figure)
      cells = [_cell(by_system.get(system, [])) for system in self._systems]
      lines.append('| %s | %s | %s | %s |' % (
          ', '.join(filter(None, (figure.name, figure.unit))),
          ' | '.join(cells), '' if ratio is None else '%.2fx' % ratio,
          _verdict(figure.goal, ratio)))
    return '\n'.join(lines)

  def as_json(self) -> str:
    """Returns all samples as JSON."""
    return json.dumps(
        [dict(dataclasses.asdict(figure), ratio=self.ratio(figure),
              samples=dict(by_system))
         for figure, by_system in self._samples.items()], indent=1)

  def picture(self) -> str:
    """Returns an SVG chart of the ratios and goals on a logarithmic scale.

    If any figure has a goal, the chart omits the figures without one.
    """
    bars = [(figure, ratio) for figure in self._samples
            for ratio in [self.ratio(figure)] if ratio]
    bars = [bar for bar in bars if bar[0].goal] or bars
    ends = [1, 2] + [end for figure, ratio in bars
                     for end in (ratio, figure.goal or 1)]

    def place(ratio: float) -> float:
      return 340 + 340 * math.log(ratio / min(ends), max(ends) / min(ends))

    lines = ['<svg xmlns="http://www.w3.org/2000/svg" width="760" height="%d" '
             'font-family="sans-serif" font-size="13" style="background:#fff">'
             '<text x="10" y="20">How often better %s is than the best of the '
             'others. A stroke is a goal; a red bar misses it.</text>' %
             (20 * len(bars) + 44, html.escape(self._systems[0]))]
    for i, (figure, ratio) in enumerate(bars):
      top = 34 + i * 20
      lines.append(
          '<text x="330" y="%d" text-anchor="end">%s</text>'
          '<rect x="%.1f" y="%d" width="%.1f" height="14" fill="%s"/>'
          '<text x="750" y="%d" text-anchor="end">%.2fx</text>' % (
              top + 14, html.escape(figure.name), place(min(ratio, 1)), top + 3,
              abs(place(ratio) - place(1)),
              '#6fa3dc' if ratio >= (figure.goal or 1) else '#e08a76',
              top + 14, ratio))
      if figure.goal:
        lines.append('<path d="M%.1f %dv18" stroke="#000" stroke-width="2"/>' %
                     (place(figure.goal), top + 1))
    return '\n'.join(lines + ['</svg>\n'])


def _verdict(goal: float, ratio: typing.Optional[float]) -> str:
  if not goal or ratio is None:
    return ''
  return '%.3gx%s' % (goal, '' if ratio >= goal else ', **missed**')


def _cell(values: typing.Sequence[float]) -> str:
  if not values:
    return ''
  median = statistics.median(values)
  if len(values) == 1:
    return _text(median)
  return '%s (%s to %s)' % (_text(median), _text(min(values)),
                            _text(max(values)))


def _text(value: float) -> str:
  """Formats `value` with three significant digits."""
  if value >= 100:
    return '{:,.0f}'.format(float('%.3g' % value))
  return '%.3g' % value
