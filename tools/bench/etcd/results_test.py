#!/usr/bin/env python3
"""Tests of results.py."""

import json
import os
import sys
import unittest
import xml.etree.ElementTree

import results

sys.path.append(os.path.join(sys.path[0], '../..'))
from harness.main import main  # noqa: E402


class ResultsTest(unittest.TestCase):

  def setUp(self):
    self.results = results.Results(['ours', 'old', 'new'])
    self.rate = results.Figure('puts', 'a second', more_is_better=True)
    self.wait = results.Figure('longest <wait>', 'ms')
    for system, values in (('ours', (100, 300, 200)), ('old', (50, 40)),
                           ('new', (100,))):
      for value in values:
        self.results.add(self.rate, system, value)
    self.results.add(self.wait, 'ours', 8)
    self.results.add(self.wait, 'old', 2)

  def test_is_compared_with_the_best_of_the_others(self):
    self.assertEqual(self.results.ratio(self.rate), 2)
    self.assertEqual(self.results.ratio(self.wait), 0.25)

  def test_the_table_has_medians_and_what_they_are_of(self):
    self.assertIn('| puts, a second | 200 (100 to 300) | 45 (40 to 50) | 100 | '
                  '2.00x |', self.results.table())
    self.assertIn('| longest <wait>, ms | 8 | 2 |  | 0.25x |',
                  self.results.table())

  def test_the_image_is_valid(self):
    root = xml.etree.ElementTree.fromstring(self.results.picture())
    bars = root.findall('{http://www.w3.org/2000/svg}rect')
    self.assertEqual(len(bars), 2)
    self.assertGreater(float(bars[1].get('width')), float(bars[0].get('width')))

  def test_a_goal_that_is_missed_is_marked(self):
    for goal in (2, 3):
      figure = results.Figure('gets', more_is_better=True, goal=goal)
      self.results.add(figure, 'ours', 20)
      self.results.add(figure, 'old', 10)
    self.assertIn('| 2.00x | 2x |', self.results.table())
    self.assertIn('| 2.00x | 3x, **missed** |', self.results.table())

  def test_json_has_all_samples(self):
    rate = json.loads(self.results.as_json())[0]
    self.assertEqual(rate['samples']['ours'], [100, 300, 200])
    self.assertEqual(rate['ratio'], 2)


if __name__ == '__main__':
  main()
