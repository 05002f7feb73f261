namespace Cluster.Learning;

/// <summary>Measures the quality of a model's predictions on a set of rows.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ModelScore")]
public sealed record ModelScore
{
    // A value that 0.5.0 stored, as in a register, may have null for an empty list.

    /// <summary>The name in <see cref="Classes"/> for all classes that the model does not know.</summary>
    internal const string OtherClasses = "(not seen in training)";

    /// <summary>Gets scikit-learn's <c>score</c>: accuracy for a classifier, R² for a regressor, negative inertia for clusters.</summary>
    [Id(0)]
    public required double Score { get; init; }

    /// <summary>Gets the number of rows that were predicted.</summary>
    [Id(1)]
    public required long Rows { get; init; }

    /// <summary>Gets the per-class scores of a classifier. Empty for a regressor.</summary>
    [Id(2)]
    public IReadOnlyList<ClassScore> Classes { get; init; } = [];

    /// <summary>
    /// Gets the confusion matrix: for each actual class, how many of its rows were predicted as each class, in the order of
    /// <see cref="Classes"/>. Empty for a regressor.
    /// </summary>
    [Id(3)]
    public IReadOnlyList<IReadOnlyList<long>> ConfusionMatrix { get; init; } = [];

    /// <summary>Gets the mean squared error of a regressor, or null for a classifier.</summary>
    [Id(4)]
    public double? MeanSquaredError { get; init; }

    /// <summary>Gets the mean absolute error of a regressor, or null for a classifier.</summary>
    [Id(5)]
    public double? MeanAbsoluteError { get; init; }

    /// <summary>
    /// Gets the area under the ROC curve: that of the second class if there are two, otherwise the mean over <see cref="Curves"/>. Null
    /// without these curves.
    /// </summary>
    [Id(6)]
    public double? RocAuc { get; init; }

    /// <summary>Gets the average precision, of the same classes as <see cref="RocAuc"/>.</summary>
    [Id(7)]
    public double? AveragePrecision { get; init; }

    /// <summary>Gets scikit-learn's <c>log_loss</c>, or null if the model gives no probabilities.</summary>
    [Id(8)]
    public double? LogLoss { get; init; }

    /// <summary>
    /// Gets a curve for each class that some but not all rows belong to. Empty if rows times classes exceed 20 million. For support
    /// vector machines, the values of the decision function take the place of probabilities.
    /// </summary>
    [Id(9)]
    public IReadOnlyList<ClassCurve> Curves { get => field ?? []; init; }

    /// <summary>
    /// Gets warnings about values that are unlike those of the training rows, and about a model that does not beat the baseline or never
    /// predicts a class.
    /// </summary>
    [Id(10)]
    public IReadOnlyList<string> Warnings { get => field ?? []; init; }

    /// <summary>
    /// Gets the <see cref="Score"/> of the best constant prediction for these rows: their most frequent class that the model knows, or
    /// their mean. Null for clusters.
    /// </summary>
    public double? BaselineScore => Classes.Count > 0
        ? Classes.Max(one => one.Name == OtherClasses ? 0 : (double)one.Rows / Rows)
        : MeanSquaredError is null ? null : 0;

    /// <summary>Gets the log loss of predicting each class with its share of these rows, or null without classes.</summary>
    public double? BaselineLogLoss => Classes.Count > 0 ? Shares.Sum(share => share * Math.Log(1 / share)) : null;

    private IEnumerable<double> Shares => Classes.Where(one => one.Rows > 0).Select(one => (double)one.Rows / Rows);

    /// <summary>
    /// Returns the scores that the model has, by name: <c>accuracy</c>, <c>balanced-accuracy</c>, <c>roc-auc</c>, <c>average-precision</c>
    /// and <c>log-loss</c> for classes, <c>r2</c>, <c>mae</c> and <c>rmse</c> for numbers, and <c>inertia</c> for clusters.
    /// </summary>
    public IReadOnlyDictionary<string, double> ToMetrics()
    {
        (string Name, double? Value)[] all = MeanSquaredError is { } squared
            ? [("r2", Score), ("mae", MeanAbsoluteError), ("rmse", Math.Sqrt(squared))]
            : Classes.Count == 0 ? [("inertia", -Score)] :
            [
                ("accuracy", Score), ("balanced-accuracy", Classes.Where(one => one.Rows > 0).Average(one => one.Recall)),
                ("roc-auc", RocAuc), ("average-precision", AveragePrecision), ("log-loss", LogLoss),
            ];
        return all.Where(one => one.Value is { } value && double.IsFinite(value)).ToDictionary(one => one.Name, one => one.Value!.Value);
    }
}

/// <summary>A classifier's scores for one class.</summary>
/// <param name="Name">The class.</param>
/// <param name="Precision">The fraction of the rows predicted as this class that belong to it.</param>
/// <param name="Recall">The fraction of the rows in this class that were predicted correctly.</param>
/// <param name="F1">The harmonic mean of precision and recall.</param>
/// <param name="Rows">The number of rows in this class.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ClassScore")]
public sealed record ClassScore(
    [property: Id(0)] string Name, [property: Id(1)] double Precision, [property: Id(2)] double Recall, [property: Id(3)] double F1,
    [property: Id(4)] long Rows);

/// <summary>Shows how well the probability of one class separates its rows from all others.</summary>
/// <param name="Name">The class.</param>
/// <param name="RocAuc">Scikit-learn's <c>roc_auc_score</c>, over all thresholds.</param>
/// <param name="AveragePrecision">Scikit-learn's <c>average_precision_score</c>, over all thresholds.</param>
/// <param name="Points">Up to about 400 points of the ROC and precision-recall curves, by descending threshold.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ClassCurve")]
public sealed record ClassCurve(
    [property: Id(0)] string Name, [property: Id(1)] double RocAuc, [property: Id(2)] double AveragePrecision,
    [property: Id(3)] IReadOnlyList<CurvePoint> Points);

/// <summary>The outcome of selecting the rows whose probability of a class is at least a threshold.</summary>
/// <param name="Threshold">The lowest selected probability.</param>
/// <param name="FalsePositiveRate">The fraction of the rows of other classes that are selected.</param>
/// <param name="Recall">The fraction of the rows of the class that are selected: the true positive rate.</param>
/// <param name="Precision">The fraction of the selected rows that belong to the class.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.CurvePoint")]
public sealed record CurvePoint(
    [property: Id(0)] double Threshold, [property: Id(1)] double FalsePositiveRate, [property: Id(2)] double Recall,
    [property: Id(3)] double Precision);
