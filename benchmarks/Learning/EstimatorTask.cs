using Cluster.Learning.Training;

namespace Cluster.Benchmarks.Learning;

/// <summary>Linear models, support vector machines, trees and forests, with their default settings.</summary>
internal sealed record EstimatorTask(string Name, int Rows, int Columns) : TrainingTask(Name, Rows, Columns)
{
    /// <summary>Whether classes are predicted.</summary>
    public bool IsClassifier => Name is not ("least squares" or "regression tree");

    public override PeerProgram[] Peers =>
    [
        Model switch
        {
            "least squares" => PeerProgram.ScikitLearn("linear_model", "LinearRegression()"),
            "logistic regression" => PeerProgram.ScikitLearn("linear_model", "LogisticRegression()"),
            "SVC" => PeerProgram.ScikitLearn("svm", "SVC()"),
            "tree" => PeerProgram.ScikitLearn("tree", "DecisionTreeClassifier(random_state=1)"),
            "regression tree" => PeerProgram.ScikitLearn("tree", "DecisionTreeRegressor(random_state=1)"),
            _ => PeerProgram.ScikitLearn("ensemble", "RandomForestClassifier(random_state=1)"),
        },
    ];

    private string Model => Name.Split(',')[0];

    public override Func<double> Train() => Model switch
    {
        "least squares" => R2(Run(new LinearRegressionTrainer().Start()).Predict),
        "logistic regression" => Accuracy(Run(new LogisticRegressionTrainer().Start()).Predict),
        "SVC" => Accuracy(Run(new SvcTrainer().Start()).Predict),
        "tree" => Accuracy(Run(new TreeClassifierTrainer { RandomState = 1 }.Start()).Predict),
        "regression tree" => R2(Run(new TreeRegressorTrainer { RandomState = 1 }.Start()).Predict),
        _ => Accuracy(Run(new ForestClassifierTrainer { RandomState = 1, MaxBins = Name == "forest" ? null : 256 }.Start()).Predict),
    };

    protected override void Fill(Random random)
    {
        if (Name == "SVC, 26 classes")
            MakeClusters(random, 26, 1.5);
        else if (Name == "logistic regression, 10 classes")
            MakeClusters(random, 10, 0.15);
        else
            MakeShapes(random);
    }

    private void MakeShapes(Random random)
    {
        var weights = Enumerable.Range(0, Columns).Select(_ => Normal(random)).ToArray();
        for (var row = 0; row < Target.Length; row++)
        {
            double sum = 0, squares = 0;
            for (var column = 0; column < Columns; column++)
            {
                var value = Features[column][row] = Normal(random);
                sum += weights[column] * value;
                squares += column < 5 ? value * value : 0;
            }

            // The decision boundary is a noisy plane for linear models, and a noisy sphere for the others.
            Target[row] = !IsClassifier ? sum + Normal(random)
                : Name == "logistic regression" ? sum + Normal(random) > 0 ? 1 : 0
                : squares + 0.5 * Normal(random) > 4.35 ? 1 : 0;
        }
    }

    // Imitates letter recognition: each class has a few clusters, which overlap with those of other classes.
    private void MakeClusters(Random random, int classes, double spread)
    {
        var centres = Enumerable.Range(0, classes * 3)
            .Select(_ => Enumerable.Range(0, Columns).Select(_ => spread * Normal(random)).ToArray())
            .ToArray();
        for (var row = 0; row < Target.Length; row++)
        {
            var form = random.Next(centres.Length);
            Target[row] = form % classes;
            for (var column = 0; column < Columns; column++)
                Features[column][row] = centres[form][column] + Normal(random);
        }
    }
}
