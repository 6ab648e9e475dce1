#!/usr/bin/python3
"""Models, tests and distributions agree with statsmodels, SciPy and exact
fractions."""
import fractions
import json
import math
import pathlib
import sys
import unittest

import numpy
import pandas
import scipy.stats
import statsmodels.api

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import seeds  # noqa: E402
import shell  # noqa: E402

RIDES = 'files("rides.csv") | csv'
FIGURES = "estimate error statistic p low high".split()


def rides(count):
    rng = seeds.generator("rides")
    rows = []
    for _ in range(count):
        km, wait = round(rng.expovariate(0.3), 2), rng.randrange(20)
        vendor = rng.choice(["yellow", "green", "Blue", "red"])
        fare = 3 + 2.5 * km + 0.1 * wait + len(vendor) + rng.gauss(0, 9)
        odds = math.exp(0.2 * km - 0.1 * wait + (vendor == "red"))
        row = {"km": km, "wait": wait, "vendor": vendor, "fare": fare,
               "late": rng.random() < odds / (1 + odds)}
        rows.append({name: None if name != "late" and rng.random() < 0.03
                     else value for name, value in row.items()})
    return pandas.DataFrame(rows)


def exact_estimates(design, responses):
    rows = [[fractions.Fraction(x) for x in (*row, y)]
            for row, y in zip(design, responses)]
    size = len(rows[0])
    system = [[sum(row[i] * row[j] for row in rows) for j in range(size)]
              for i in range(size - 1)]
    for k in range(size - 1):
        pivot = [x / system[k][k] for x in system[k]]
        system = [pivot if i == k else
                  [x - line[k] * p for x, p in zip(line, pivot)]
                  for i, line in enumerate(system)]
    return [float(line[-1]) for line in system]


class ModelTest(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.rides = rides(3000)
        self.write("rides.csv", self.rides.to_csv(index=False))

    def value(self, code, before=""):
        done = self.code(f"{before}\nprint(toJson({code}))")
        self.assertEqual(done.status, 0, done.complaint)
        return json.loads(done.text)

    def assert_close(self, found, expected, digits=9):
        numpy.testing.assert_allclose(
            numpy.array(found, float), numpy.array(expected, float),
            rtol=10.0 ** -digits, atol=1e-300)

    def assert_raises(self, code, message):
        self.assert_fails(self.code(code), message)

    def design(self, response):
        rows = self.rides[[response, "km", "vendor", "wait"]].dropna()
        columns = {"(intercept)": 1.0, "km": rows.km}
        for vendor in "green", "red", "yellow":
            columns["vendor=" + vendor] = rows.vendor == vendor
        columns["wait"] = rows.wait
        return (rows[response].astype(float),
                pandas.DataFrame(columns).astype(float))

    def assert_terms(self, terms, result, alpha=0.05):
        self.assertEqual([row["term"] for row in terms],
                         list(result.params.index))
        self.assert_close(
            [[row[name] for name in FIGURES] for row in terms],
            numpy.column_stack([result.params, result.bse, result.tvalues,
                                result.pvalues, result.conf_int(alpha)]))


class Linear(ModelTest):
    def test_categories_and_gaps(self):
        result = statsmodels.api.OLS(*self.design("fare")).fit()
        for source, predictors in [
                (RIDES, "[.km, .vendor, .wait]"),
                (RIDES + " | typed", '["km", "vendor", "wait"]'),
                (RIDES + " | list", "r => {r.km, r.vendor, r.wait}")]:
            terms, r2, count = self.value(
                "(m.terms, m.r2, m.count)",
                f"m = {source} | fit(.fare, {predictors}, level: 0.9)")
            self.assert_terms(terms, result, 0.1)
            self.assert_close([r2, count], [result.rsquared, result.nobs])

    def test_a_dependent_term_has_no_estimate(self):
        code = (f"({RIDES} | dropMissing([.km, .wait]) | fit(.fare, r => "
                "{r.km, r.vendor, r.wait, both: r.km * 0.3 + r.wait, one: 0.1}"
                ")).terms")
        terms = self.value(code)
        self.assertEqual([[row[name] for name in FIGURES]
                          for row in terms[-2:]], [[None] * 6] * 2)
        self.assert_terms(terms[:-2],
                          statsmodels.api.OLS(*self.design("fare")).fit())
        self.assertIn("no estimate: `both`, `one`",
                      self.code(code).complaint)

    def test_badly_scaled_predictors_agree_with_fractions(self):
        rng = seeds.generator("scales")
        years = [rng.randrange(1990, 2025) for _ in range(300)]
        times = [1_760_000_000 + rng.random() * 600 for _ in years]
        for name, design in {
                "cubic": [[y, y ** 2, y ** 3] for y in years],
                "times": [[t, y] for t, y in zip(times, years)],
                "extremes": [[rng.random() * 1e200, rng.random() * 1e-200,
                              10.0 ** rng.randrange(-300, 9)]
                             for _ in years]}.items():
            with self.subTest(name):
                ys = [rng.gauss(50, 9) for _ in design]
                self.write("d.json", json.dumps(list(zip(ys, design))))
                found = self.value(
                    "fit(rows, r => r[0], r => r[1]).terms | map(.estimate)",
                    "rows: List[(Float, List[Float])] = [(r[0], r[1]) for r in"
                    ' json(host.read("d.json"))]')
                self.assert_close(found, exact_estimates(
                    [[1, *row] for row in design], ys), 14)

    def test_any_splits_give_the_same_bits(self):
        code = (f"print(toJson(({RIDES} | fit(.fare, [.km, .vendor])).terms))"
                f"\nprint({RIDES} | fitLine(.km, .fare))"
                f"\nprint({RIDES} | correlation(.km, .fare))")
        alone = self.code(code.replace("csv |", "csv | list |"))
        self.assertEqual(alone.status, 0, alone.complaint)
        for size in "40", "5000":
            self.assertEqual(self.code(code, M31_SPLIT_BYTES=size).text,
                             alone.text)
        self.write("rides.csv", "km,fare\n" + "1,2\n2,5\n3,5\n" * 400_000)
        self.assertRegex(
            self.code(f"explain({RIDES} | fit(.fare, .km))").text,
            r"splits .*fit")

    def test_predictions(self):
        result = statsmodels.api.OLS(*self.design("fare")).fit()
        model = f"m = {RIDES} | fit(.fare, [.km, .vendor, .wait])"
        found = self.value(
            '(m.predict({km: 2, vendor: "red", wait: 3}), '
            'm.predict(csv("km,vendor,wait\\n1,Blue,0\\n,red,1")))', model)
        self.assert_close([found[0], found[1][0]], result.predict(
            [[1, 2, 0, 1, 0, 3], [1, 1, 0, 0, 0, 0]]))
        self.assertIsNone(found[1][1])
        self.assert_raises(
            model + '\nm.predict({km: 2, vendor: "pink", wait: 3})',
            'has not seen a `vendor` like "pink"')

    def test_dates_count_in_days(self):
        self.assertEqual(self.value(
            "([{day: time.date(2026, 1, i), y: 7 * i} for i in 1..9] "
            "| fit(.y, .day)).terms[1].estimate"), 7)

    def test_codes_are_categories(self):
        self.assertEqual(self.value(
            '(csv("zip,y\\n007,1\\n120,2\\n007,3\\n120,5") | fit(.y, .zip))'
            ".terms[1].term"), "zip=120")

    def test_unsuitable_data_is_refused(self):
        for rows, message in [
                ("[{x: 1, y: 2}, {x: 2, y: 5}]", "more than 2 complete rows"),
                ('csv("x,y\\n1,\\n,2")', "no row has the response"),
                ('0..Int.MAX | spread | map(i => {x: "id\\(i)", y: i})',
                 "`x` has too many different strings"),
                ('csv("x,y\\n1,2\\nlots,3")', 'strings, such as "lots"'),
                ('csv("x,y\\nlots,2\\n1,3")', 'strings, such as "lots"'),
                ('[{x: 1, y: "a"}]', "use `logistic`"),
                ("[{x: Float.inf, y: 1}]", "`x` has the value")]:
            with self.subTest(rows):
                self.assert_raises(rows + " | fit(.y, .x)", message)


class Logistic(ModelTest):
    def test_categories_and_gaps(self):
        result = statsmodels.api.Logit(*self.design("late")).fit(
            disp=0, tol=1e-13)
        terms, r2, chance = self.value(
            '(m.terms, m.r2, m.predict({km: 2, vendor: "red", wait: 3}))',
            f"m = {RIDES} | logistic(.late, [.km, .vendor, .wait])")
        self.assert_terms(terms, result)
        self.assert_close([r2, chance], [
            result.prsquared, result.predict([[1, 2, 0, 1, 0, 3]])[0]], 7)

    def test_outcomes_that_cannot_be_fitted(self):
        for row, message in [
                ("{x: i, y: i > 20}", "`x` grows without limit"),
                ('{x: "k\\(i % 3)", y: i % 3 == 2 or i % 2 == 0}',
                 "`x=k2` grows without limit"),
                ("{x: i, y: True}", "the same in all 60"),
                ('{x: i, y: "yes"}', "must be a Bool, 0 or 1")]:
            with self.subTest(row):
                self.assert_raises(
                    f"[{row} for i in 0..60] | logistic(.y, .x)", message)


class Significance(ModelTest):
    def test_t_tests(self):
        km, wait = self.rides.km + 6.1, self.rides.wait
        before = (f"t = {RIDES} | columns(t => {{a: t.km + 6.1, b: t.wait}})"
                  "\na, b = map(t, .a), map(t, .b)")
        both = km.notna() & wait.notna()
        for code, expected in [
                ("a, b", scipy.stats.ttest_ind(km.dropna(), wait.dropna(),
                                               equal_var=False)),
                ("a, b, paired: True",
                 scipy.stats.ttest_rel(km[both], wait[both])),
                ("a, 9.5", scipy.stats.ttest_1samp(km.dropna(), 9.5))]:
            found = self.value(f"tTest({code})", before)
            self.assert_close([found["statistic"], found["p"]], expected[:2])
        self.assert_close([found["low"], found["high"]],
                          expected.confidence_interval())
        self.assert_raises("tTest([1], [1, 2])", "at least 2 numbers")
        self.assert_raises("tTest([0.1, 0.1, 0.1], [2, 2])", "do not vary")

    def test_chi_squared_tests(self):
        rows = self.rides.dropna(subset=["km"])
        for code, left, right, options in [
                (".vendor, .late", rows.vendor, rows.late, {}),
                (".wait, r => r.km > 20", rows.wait, rows.km > 20, {}),
                (".late, r => r.km > 3", rows.late, rows.km > 3, {}),
                (".late, r => r.km > 3, corrected: False", rows.late,
                 rows.km > 3, {"correction": False})]:
            found = self.value(
                f"{RIDES} | dropMissing(.km) | chiSquare({code})")
            self.assert_close(
                [found["statistic"], found["p"], found["df"]],
                scipy.stats.chi2_contingency(pandas.crosstab(left, right),
                                             **options)[:3])
        self.assert_close(*self.value(
            "[t | chiSquare(.vendor, .late), t | countBy(.vendor, .late) "
            "| pivot | chiSquare] | map(.statistic)",
            f"t = {RIDES} | dropMissing(.vendor) | list"))

    def test_correlations(self):
        columns = ["km", "wait", "fare"]
        for stage, frame in [("", self.rides),
                             ("| dropMissing", self.rides.dropna())]:
            for ranks, method in ("False", "pearson"), ("True", "spearman"):
                found = self.value(
                    f"{RIDES} {stage} | correlation(ranks: {ranks})")
                self.assertEqual([row["column"] for row in found], columns)
                self.assert_close([[row[c] for c in columns] for row in found],
                                  frame[columns].corr(method))

    def test_distributions(self):
        points = [-3, 0.5, 1, 2.5, 7, 40]
        parts = [1e-9, 0.025, 0.4, 0.975]
        for code, peer in [
                ("normal(2, 3)", scipy.stats.norm(2, 3)),
                ("t(4.5)", scipy.stats.t(4.5)),
                ("chiSquared(3)", scipy.stats.chi2(3)),
                ("f(3, 17)", scipy.stats.f(3, 17)),
                ("binomial(20, 0.3)", scipy.stats.binom(20, 0.3)),
                ("poisson(4.2)", scipy.stats.poisson(4.2))]:
            with self.subTest(code):
                found = self.value(
                    f"([[d.density(x), d.cdf(x), d.tail(x)] for x in {points}]"
                    f", [d.quantile(p) for p in {parts}])",
                    f"d = stats.{code}")
                density = getattr(peer.dist, "pmf", None) and peer.pmf
                self.assert_close(found[0], [
                    [(density or peer.pdf)(x), peer.cdf(x), peer.sf(x)]
                    for x in points])
                self.assert_close(found[1], peer.ppf(parts), 7)
        self.assert_raises("stats.t(0)", "`df` must be above 0")
        self.assert_raises("stats.t(3).quantile(95)", "from 0 to 1")

    def test_random_numbers(self):
        normal, drawn = self.value(
            "([g.normal(5, 2) for _ in 0..4000], "
            "sample(list(0..10), 4000, replace: True, seed: 3))",
            "g = generator(7)")
        self.assertGreater(
            scipy.stats.kstest(normal, scipy.stats.norm(5, 2).cdf)[1], 0.01)
        self.assertGreater(
            scipy.stats.chisquare(numpy.bincount(drawn))[1], 0.01)


if __name__ == "__main__":
    unittest.main()
