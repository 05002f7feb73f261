using Cluster.Learning;

namespace Cluster.Shared;

/// <summary>Models by short names, with the preparation that a table needs.</summary>
internal static class ModelPreset
{
    /// <summary>A column with up to so many different integers is taken for classes where a model can predict both.</summary>
    public const int MostNumericClasses = 20;

    /// <summary>The names.</summary>
    public static readonly string[] Names = ["linear", "ridge", "logistic", "svc", "svr", "tree", "forest"];

    /// <summary>Whether a column is taken for classes.</summary>
    public static bool IsClass(TableColumn column) =>
        column.Kind == ColumnKind.Category || (column.Distinct <= MostNumericClasses && !column.HasFractions);

    /// <summary>The estimator of a name.</summary>
    /// <param name="name">One of <see cref="Names"/>.</param>
    /// <param name="isClass">Whether trees and forests predict classes.</param>
    /// <param name="state">The random state of trees and forests.</param>
    public static Estimator Estimator(string name, bool isClass, uint state) => name switch
    {
        "linear" => new LinearRegression(),
        "ridge" => new Ridge(),
        "logistic" => new LogisticRegression(),
        "svc" => new SVC(),
        "svr" => new SVR(),
        "tree" => isClass ? new DecisionTreeClassifier { RandomState = state } : new DecisionTreeRegressor { RandomState = state },
        _ => isClass ? new RandomForestClassifier { RandomState = state } : new RandomForestRegressor { RandomState = state },
    };

    /// <summary>The steps that make features of a table's columns.</summary>
    /// <param name="schema">The columns.</param>
    /// <param name="target">The one to predict.</param>
    /// <param name="isScaled">Whether number columns are brought to the same scale.</param>
    public static IEnumerable<PipelineStep> Steps(TableSchema schema, string target, bool isScaled)
    {
        var features = schema.Columns.Where(column => column.Name != target).ToList();
        if (features.Exists(column => column.Missing > 0 && column.Kind is ColumnKind.Number or ColumnKind.Category))
        {
            yield return new SimpleImputer();
        }

        if (isScaled)
        {
            yield return new StandardScaler();
        }

        if (features.Exists(column => column.Kind == ColumnKind.Category))
        {
            yield return new OneHotEncoder { IgnoreUnknown = true };
        }
    }
}
