"""Writes clusters.json: k-means++, empty clusters and pipelines with PCA and KMeans. Run it in this folder with scikit-learn 1.9.1."""
import json
import numpy as np
from sklearn.cluster import KMeans
from sklearn.decomposition import PCA
from sklearn.linear_model import Ridge
from sklearn.metrics import silhouette_score
from sklearn.model_selection import train_test_split
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler


def read(name):
    table = np.loadtxt(name + ".csv", delimiter=",", skiprows=1)
    return table[:, :-1], table[:, -1]


def describe(model, x):
    model.fit(x)
    sizes = np.bincount(model.labels_).tolist()
    return dict(inertia=model.inertia_, n_iter=model.n_iter_, sizes=sizes, silhouette=silhouette_score(x, model.labels_))


results = {}
for name in ["wine", "breast_cancer", "diabetes", "digits"]:
    x = StandardScaler().fit_transform(read(name)[0])
    for k, starts, seed in [(2, 1, 0), (3, 10, 1), (8, 1, 42), (21, 2, 7)]:
        results[f"{name}/{k}/{starts}/{seed}"] = describe(KMeans(k, n_init=starts, random_state=seed), x)

x, _ = read("wine")
results["empty"] = describe(KMeans(4, init=np.array([x[0], x[0] + 1e4, x[100], x[0] - 1e4])), x)
results["two iterations"] = describe(KMeans(8, max_iter=2, random_state=0), x)
results["loose"] = describe(KMeans(8, tol=0.5, random_state=0), x)

train, test, y_train, y_test = train_test_split(*read("breast_cancer"), test_size=0.2, random_state=42)
pipeline = make_pipeline(StandardScaler(), PCA(0.9, whiten=True), KMeans(5, random_state=3), Ridge()).fit(train, y_train)
results["pipeline"] = dict(
    components=pipeline[:2].transform(test)[0].tolist(), distances=pipeline[:3].transform(test)[0].tolist(),
    labels=pipeline[:3].predict(test).tolist(), score=pipeline[:3].score(test), r2=pipeline.score(test, y_test))

with open("clusters.json", "w") as file:
    file.write("{\n" + ",\n".join(f"{json.dumps(key)}: {json.dumps(value)}" for key, value in results.items()) + "\n}\n")
