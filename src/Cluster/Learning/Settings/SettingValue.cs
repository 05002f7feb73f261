using System.Globalization;
using System.Reflection;

namespace Cluster.Learning;

/// <summary>Converts a value or its text to the type of a setting.</summary>
internal static class SettingValue
{
    /// <summary>Converts a value. Throws if that would require rounding or guessing.</summary>
    public static object? Convert(PropertyInfo property, object? value)
    {
        var type = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;
        var text = System.Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";
        var word = value is null ? "NULL" : text.Trim().ToUpperInvariant();
        var isOptional = new NullabilityInfoContext().Create(property).WriteState == NullabilityState.Nullable;

        // Scikit-learn's None means all features, whereas null means the estimator's default.
        if (word == "NONE" && property.Name == nameof(TreeEstimator.MaxFeatures) && type == typeof(FeatureCount))
            return (FeatureCount)1.0;
        if (isOptional && (word is "NULL" or "NONE" || word == WordForNull(property)))
            return null;
        if (type.IsInstanceOfType(value))
            return value;
        try
        {
            return type == typeof(FeatureCount) && value is double or float or decimal ? (FeatureCount)Number(text)
                : Parse(type, value is null ? throw new FormatException() : text.Trim());
        }
        catch (Exception e) when (e is InvalidCastException or FormatException or OverflowException)
        {
            throw new ArgumentException($"{property.Name} cannot be '{text}'. It is {Describe(type)}{(isOptional ? ", or none" : "")}.", e);
        }
    }

    // Scikit-learn's name for the default.
    private static string? WordForNull(PropertyInfo property) => property.Name switch
    {
        nameof(SVC.Gamma) => "SCALE",
        nameof(TreeEstimator.MaxFeatures) when property.ReflectedType == typeof(RandomForestClassifier) => "SQRT",
        _ => property.PropertyType == typeof(bool?) ? "AUTO" : null,
    };

    private static object Parse(Type type, string text)
    {
        if (type == typeof(double))
            return Number(text);
        if (type == typeof(FeatureCount))
            return text.Contains('.', StringComparison.Ordinal) ? (FeatureCount)Number(text) : new FeatureCount(Number(text));
        if (type == typeof(ClassWeight))
            return NamedSettings.AreSame(nameof(ClassWeight.Balanced), text) ? ClassWeight.Balanced : Weights(text);
        if (type == typeof(IReadOnlyList<string>))
            return Items(text);
        if (type == typeof((int, int)) && Items(text) is [var first, var second])
            return ((int)Parse(typeof(int), first), (int)Parse(typeof(int), second));
        if (!type.IsEnum)
            return System.Convert.ChangeType(text, type, CultureInfo.InvariantCulture);
        var names = (type.IsDefined(typeof(FlagsAttribute)) ? Items(text) : [text])
            .Select(item => Array.Find(Enum.GetNames(type), name => NamedSettings.AreSame(name, item)) ?? throw new FormatException());
        return Enum.Parse(type, string.Join(',', names));
    }

    private static ClassWeight Weights(string text)
    {
        var weights = new ClassWeight();
        foreach (var item in text.Split(','))
        {
            var colon = item.LastIndexOf(':');
            if (colon < 0 || !weights.Named.TryAdd(item[..colon].Trim(), Number(item[(colon + 1)..])))
                throw new FormatException();
        }

        return weights;
    }

    // Thousands separators are not allowed, because 0,5 would parse as 5.
    private static double Number(string text) =>
        double.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture) is not double.NaN and var number
            ? number
            : throw new FormatException();

    private static string[] Items(string text) =>
        (text is ['(', .., ')'] or ['[', .., ']'] ? text[1..^1] : text).Split(',', StringSplitOptions.TrimEntries);

    private static string Describe(Type type) =>
        type.IsEnum ? $"{(type.IsDefined(typeof(FlagsAttribute)) ? "a list" : "one")} of {string.Join(", ", Enum.GetNames(type))}"
        : type == typeof(double) ? "a number such as 0.5"
        : type == typeof(int) ? "an integer"
        : type == typeof(uint) ? "an integer from 0"
        : type == typeof(bool) ? "true or false"
        : type == typeof((int, int)) ? "two integers such as 1,2"
        : type == typeof(FeatureCount) ? "a count such as 3, or a fraction such as 0.5"
        : type == typeof(ClassWeight) ? "balanced, or a list of classes and weights such as yes:10,no:1"
        : "an object that only a program can give";
}
