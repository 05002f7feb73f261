"""Writes penguins.json: scores of scikit-learn 1.9 pipelines on a table with categories and missing values. Rows without a target are left out first."""
import csv
import json

import numpy as np
from sklearn.compose import ColumnTransformer
from sklearn.ensemble import RandomForestClassifier, RandomForestRegressor
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LinearRegression, LogisticRegression, Ridge
from sklearn.model_selection import train_test_split
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, StandardScaler
from sklearn.svm import SVC, SVR

CATEGORIES = ["species", "island", "sex"]

with open("penguins.csv", newline="") as file:
    rows = list(csv.DictReader(file))


def score(target, scale, estimator):
    used = [row for row in rows if row[target] != "NA"]
    names = [name for name in rows[0] if name != target]
    texts = [i for i, name in enumerate(names) if name in CATEGORIES]
    numbers = [i for i, name in enumerate(names) if name not in CATEGORIES]
    x = np.array([[None if row[name] == "NA" else row[name] if name in CATEGORIES else float(row[name]) for name in names] for row in used], dtype=object)
    for column in numbers:
        x[:, column] = [np.nan if value is None else value for value in x[:, column]]
    y = np.array([row[target] if target in CATEGORIES else float(row[target]) for row in used])
    number_steps = [SimpleImputer()] + ([StandardScaler()] if scale else [])
    text_steps = [OneHotEncoder(handle_unknown="ignore")]
    features = ColumnTransformer([("numbers", make_pipeline(*number_steps), numbers), ("texts", make_pipeline(*text_steps), texts)])
    train, test, train_y, test_y = train_test_split(x, y, test_size=0.2, random_state=42)
    return make_pipeline(features, estimator).fit(train, train_y).score(test, test_y)


results = [
    {"target": target, "model": model, "scale": scale, "score": score(target, scale, estimator)}
    for target, model, scale, estimator in [
        ("species", "svc", False, SVC()),
        ("sex", "logistic", True, LogisticRegression(max_iter=10_000, tol=1e-8)),
        ("sex", "forest", False, RandomForestClassifier(random_state=42)),
        ("island", "svc", True, SVC()),
        ("body_mass_g", "linear", False, LinearRegression()),
        ("body_mass_g", "ridge", True, Ridge()),
        ("body_mass_g", "svr", True, SVR()),
        ("flipper_length_mm", "forest", False, RandomForestRegressor(random_state=42)),
    ]
]
with open("penguins.json", "w") as file:
    json.dump(results, file, indent=1)
    file.write("\n")
