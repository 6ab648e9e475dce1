"""A scikit-learn model for each of twenty sites, in M31 and in pandas."""
import pathlib

import seeds

MODEL = """from sklearn.ensemble import GradientBoostingRegressor
def fit(rows):
    model = GradientBoostingRegressor(n_estimators=20, random_state=0)
    model.fit(rows[["wind", "sun"]], rows.power)
    return round(model.score(rows[["wind", "sun"]], rows.power), 9)
"""
IN_M31 = """fit = python.function("model.py", "fit", table: "pandas", %s)
files("sites/*.csv") | csv | groupBy(.site) | mapValues(fit)"""
IN_PANDAS = """import glob, pandas, model
rows = pandas.concat(map(pandas.read_csv, sorted(glob.glob("sites/*.csv"))))
for site, group in rows.groupby("site"):
    print(site, model.fit(group), sep="\\t")
"""


def write_inputs(folder, rows):
    draw = seeds.generator("sites").random
    pathlib.Path(folder, "model.py").write_text(MODEL)
    pathlib.Path(folder, "sites").mkdir()
    for site in range(10, 30):
        weather = [(draw(), draw()) for _ in range(rows)]
        pathlib.Path(folder, f"sites/{site}.csv").write_text(
            "site,wind,sun,power\n" + "".join(
                f"s{site},{wind:.3f},{sun:.3f},{wind * sun + draw():.3f}\n"
                for wind, sun in weather))
