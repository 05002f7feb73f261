// Learns a penguin's sex from its measurements, and writes a prediction for each penguin, including those whose sex is unknown.
using Cluster;
using Cluster.Learning;

await using var cluster = await ClusterClient.ConnectAsync();
var penguins = await cluster.Learning.ReadAsync(Path.Combine(AppContext.BaseDirectory, "penguins.csv"));
var (train, test) = penguins.DropMissing("sex").StratifiedSplit("sex", testSize: 0.25, randomState: 42);

// Boosting handles categories and missing values without preprocessing.
var search = new GridSearch(new HistGradientBoostingClassifier { MaxIter = 50 }, folds: 3) { ["MaxDepth"] = [1, 3] };
var found = await search.FitAsync(train, "sex");
var score = await found.Model.ScoreAsync(test);
Console.WriteLine($"Best depth: {found.Best.Settings["MaxDepth"]}");
Console.WriteLine($"Accuracy {score.Score:0.00} and ROC AUC {score.RocAuc:0.00} on {score.Rows} held-out penguins");

var output = Path.GetFullPath("predicted-penguins.csv");
var file = await found.Model.PredictToFileAsync(penguins, output, new() { Keep = ["species", "sex"] });
Console.WriteLine($"Wrote {file.Rows} rows with {string.Join(", ", file.Columns)} to {output}");
