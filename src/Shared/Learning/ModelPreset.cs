using Cluster.Learning;

namespace Cluster.Shared;

/// <summary>Models by short names, with the preparation that a table needs.</summary>
internal static class ModelPreset
{
    /// <summary>A column with at most this many distinct integers is treated as class labels, if the model supports that.</summary>
    public const int MaxNumericClasses = 20;

    /// <summary>How many terms of its text columns an estimator without sparse features gets.</summary>
    private const int DenseTerms = 1000;

    /// <summary>The models that the CLI and the dashboard offer.</summary>
    public static readonly Model[] Models =
    [
        new("linear", null, new LinearRegression()),
        new("ridge", null, new Ridge()),
        new("logistic", new LogisticRegression(), null),
        new("bayes", new MultinomialNB(), null),
        new("linear-svc", new LinearSVC(), null),
        new("svc", new SVC(), null),
        new("svr", null, new SVR()),
        new("tree", new DecisionTreeClassifier(), new DecisionTreeRegressor()),
        new("forest", new RandomForestClassifier(), new RandomForestRegressor()),
        new("boosting", new HistGradientBoostingClassifier(), new HistGradientBoostingRegressor()),
    ];

    public static readonly string[] Names = [.. Models.Select(model => model.Name), ModelChoice.Auto];

    /// <summary>Whether a column is treated as class labels.</summary>
    public static bool IsClass(TableColumn column) =>
        column.Kind == ColumnKind.Category || (column.Distinct <= MaxNumericClasses && !column.HasFractions);

    /// <summary>Whether the named model predicts classes. Only a model that can do both follows the target.</summary>
    public static bool IsClassifier(string name, bool isClass) => Array.Find(Models, model => model.Name == name) switch
    {
        { Classifier: null } => false,
        { Regressor: null } => true,
        _ => isClass,
    };

    /// <summary>The model to train if the user names none. Linear models learn more from free text than forests do.</summary>
    public static string Default(TableSchema schema, string target, bool isClass)
    {
        var hasFreeText = schema.Columns.Any(column => column.IsFreeText && column.Name != target);
        return !hasFreeText ? "forest" : isClass ? "logistic" : "ridge";
    }

    /// <summary>Creates the named estimator.</summary>
    /// <param name="name">One of <see cref="Names"/>.</param>
    /// <param name="isClass">Whether trees and forests predict classes.</param>
    /// <param name="state">The random state of trees and forests.</param>
    public static Estimator Estimator(string name, bool isClass, uint state)
    {
        var model = Models.Single(model => model.Name == name);
        var (fitting, other) = isClass ? (model.Classifier, model.Regressor) : (model.Regressor, model.Classifier);
        var estimator = (fitting ?? other)! with { };
        estimator.GetType().GetProperty("RandomState")?.SetValue(estimator, state);
        return estimator;
    }

    /// <summary>Creates the steps that convert a table's columns to features.</summary>
    /// <param name="schema">The columns.</param>
    /// <param name="target">The column to predict.</param>
    /// <param name="isScaled">Whether numeric columns are standardized.</param>
    /// <param name="estimator">The estimator that follows the steps.</param>
    public static IEnumerable<PipelineStep> Steps(TableSchema schema, string? target, bool isScaled, Estimator estimator)
    {
        var features = schema.Columns.Where(column => column.Name != target).ToList();
        if (features.RemoveAll(column => column.IsFreeText) is > 0 and var texts)
        {
            var isSparse = estimator is LogisticRegression or LinearSVC or MultinomialNB;
            yield return new TfidfVectorizer { MaxFeatures = isSparse ? null : DenseTerms / texts };
        }

        // Boosting takes missing values and categories as they are.
        if (estimator is HistGradientBoosting)
            features.Clear();

        // The rows to predict may have gaps even if the training rows have none.
        if (features.Exists(column => column.Kind is ColumnKind.Number or ColumnKind.Category))
            yield return new SimpleImputer();

        if (isScaled)
            yield return new StandardScaler();

        if (features.Exists(column => column.Kind == ColumnKind.Category))
            yield return new OneHotEncoder { IgnoreUnknown = true };
    }

    /// <summary>A model name with its classifier and regressor.</summary>
    public sealed record Model(string Name, Estimator? Classifier, Estimator? Regressor);
}
