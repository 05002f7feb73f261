using System.Reflection;

namespace Cluster.Learning;

/// <summary>Finds and changes the settings of an estimator and its steps by name.</summary>
internal static class NamedSettings
{
    public static PropertyInfo? Find(Estimator estimator, string setting)
    {
        ArgumentNullException.ThrowIfNull(setting);
        setting = setting.Replace("__", ".", StringComparison.Ordinal);
        return Of(estimator).FirstOrDefault(property => AreSame(property.Name, setting) || AreSame(FullName(property), setting));
    }

    public static Estimator With(Estimator estimator, string setting, object? value)
    {
        if (Find(estimator, setting) is not { } property)
        {
            var last = (estimator is Pipeline all ? all.Steps[^1] : estimator).GetType();
            var known = Of(estimator).Select(other => other.ReflectedType == last ? other.Name : FullName(other)).Distinct();
            throw new ArgumentException($"{last.Name} has no setting '{setting}'. The settings are {string.Join(", ", known)}.");
        }

        var converted = SettingValue.Convert(property, value);
        return (Estimator)Change(estimator);

        PipelineStep Change(PipelineStep step)
        {
            if (step is Pipeline pipeline)
                return new Pipeline([.. pipeline.Steps.Select(Change)]);
            if (step is ColumnTransformer { Entries: var entries } columns)
                return columns with { Entries = [.. entries.Select(entry => entry with { Steps = [.. entry.Steps.Select(Change)] })] };
            if (step.GetType() != property.ReflectedType)
                return step;
            var changed = step with { };
            property.SetValue(changed, converted, BindingFlags.DoNotWrapExceptions, null, null, null);
            return changed;
        }
    }

    /// <summary>Whether a user's spelling, such as scikit-learn's <c>max_depth</c>, matches a name.</summary>
    public static bool AreSame(string name, string spelled) =>
        name.Equals(spelled.Replace("_", "", StringComparison.Ordinal).Trim(), StringComparison.OrdinalIgnoreCase);

    private static string FullName(PropertyInfo property) => $"{property.ReflectedType!.Name}.{property.Name}";

    // The last step comes first, and a step's own property comes before the one that it hides.
    private static IEnumerable<PropertyInfo> Of(PipelineStep step) => step switch
    {
        Pipeline pipeline => pipeline.Steps.Reverse().SelectMany(Of),
        ColumnTransformer columns => columns.Entries.SelectMany(entry => entry.Steps).SelectMany(Of),
        _ => step.GetType().GetProperties().Where(property => property.CanWrite)
            .OrderBy(property => property.DeclaringType != step.GetType()).DistinctBy(property => property.Name),
    };
}
