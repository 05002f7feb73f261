// Trains a model on images of handwritten digits, prints its score, and publishes it so that every silo serves predictions.
using Cluster;
using Cluster.Learning;

await using var cluster = await ClusterClient.ConnectAsync();
var images = await cluster.Learning.ReadAsync(Path.Combine(AppContext.BaseDirectory, "digits.csv"));

// Like scikit-learn's example "Recognizing hand-written digits", train on the first half and test on the second. The results are the same.
var (train, test) = images.TrainTestSplit(testSize: 0.5, shuffle: false);
var model = await new SVC { Gamma = 0.001 }.FitAsync(train, "target");
var score = await model.ScoreAsync(test);
Console.WriteLine($"{score.Score:0.00} of {score.Rows} images are recognised. Down: what they show. Across: what they were taken for.");
foreach (var row in score.ConfusionMatrix)
    Console.WriteLine(string.Concat(row.Select(count => $"{count,4}")));

var published = await cluster.Models.PublishAsync("digits", model);
string[] drawn =
[
    "  ####  ",
    "  #  ## ",
    "     #  ",
    "    ##  ",
    "   ###  ",
    "    #   ",
    "   ##   ",
    "   #    ",
];
var pixels = drawn.SelectMany((line, y) => line.Select((ink, x) => (Name: $"pixel_{y}_{x}", Value: ink == '#' ? 14 : 0)))
    .ToDictionary(pixel => pixel.Name, pixel => pixel.Value);
var prediction = await cluster.Models.PredictAsync("digits", pixels);
Console.WriteLine();
Console.WriteLine(string.Join(Environment.NewLine, drawn));
Console.WriteLine($"This is a {prediction.Label}, says version {published.Version} of the model 'digits', which the cluster keeps.");
