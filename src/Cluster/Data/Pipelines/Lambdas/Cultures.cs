using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using Step = (System.Reflection.Emit.OpCode Code, object? Operand);

namespace Cluster.Data.Pipelines;

/// <summary>Finds calls that give another result in the program's culture than in the invariant culture, which functions have.</summary>
internal static class Cultures
{
    private static readonly DateTime Day = new(2024, 4, 3, 15, 4, 5, DateTimeKind.Utc);

    private static readonly Dictionary<Type, IFormattable> Samples = new IFormattable[]
    {
        1234.5, 1234.5f, 1234.5m, 1234, 1234L, Day, new DateTimeOffset(Day), DateOnly.FromDateTime(Day), TimeOnly.FromDateTime(Day),
    }.ToDictionary(sample => sample.GetType());

    /// <summary>A culture's name and formats. They differ from those of the named culture if a program or its user has edited it.</summary>
    public static string Describe(CultureInfo culture) => string.Create(culture, $"{culture.Name} {-1234.5:N} {1234.5:C} {Day:G} {Day:D}");

    public static string? WarningOf(MethodBase method, Step[] steps)
    {
        var culture = CultureInfo.CurrentCulture;

        // Every record has this method, whether the function prints it or not.
        if (culture.Name.Length == 0 || method.Name == "PrintMembers")
            return null;

        var hasProvider = false;
        foreach (var (before, step) in steps.Prepend(default).Zip(steps))
        {
            if (step.Operand is not MethodBase { DeclaringType: { } type } called || !PlanWriter.IsPlatform(type.Assembly))
                continue;

            var isExplicit = called.GetParameters().Any(parameter =>
                parameter.ParameterType == typeof(StringComparison) || parameter.ParameterType.IsAssignableTo(typeof(IFormatProvider)));

            // An interpolated string gets its culture when its handler is constructed.
            var isInterpolation = type.IsDefined(typeof(InterpolatedStringHandlerAttribute));
            hasProvider = isInterpolation && called.IsConstructor ? isExplicit : hasProvider;
            if (!(isInterpolation ? hasProvider : isExplicit)
                && !Equals(Probe(called, before.Operand, culture), Probe(called, before.Operand, CultureInfo.InvariantCulture)))
            {
                var call = isInterpolation ? "an interpolated string" : $"{TypeNames.Of(type)}.{called.Name.Split('_')[^1]}";
                return $"A function uses {call} in {Failures.NameOf(method)}. On the silos it has the invariant culture, so its result may "
                    + $"differ from that in your program's culture, {culture.Name}. Pass a CultureInfo to choose one.";
            }
        }

        return null;
    }

    /// <summary>What such a call makes of a sample. The previous instruction may have its format, or the type of its argument.</summary>
    private static object? Probe(MethodBase called, object? before, CultureInfo culture)
    {
        var (type, parameters) = (called.DeclaringType!, called.GetParameters());
        var first = parameters.FirstOrDefault()?.ParameterType;
        return called.Name switch
        {
            "get_CurrentCulture" => culture.Name,
            "ToUpper" or "ToLower" => culture.TextInfo.ToUpper('i'),
            "Compare" or "CompareTo" when type == typeof(string) => culture.CompareInfo.Compare("\u00E4", "z"),
            "Parse" or "TryParse" => Parse(type),
            _ when type == typeof(Convert) && first == typeof(string) => Parse(((MethodInfo)called).ReturnType),
            "ToString" or "Format" or "Append" or "AppendFormat" or "AppendFormatted" =>
                Format(type) ?? Format(first) ?? Format(before as Type),
            _ => null,
        };

        object? Parse(Type result) => Samples.GetValueOrDefault(result) switch
        {
            double or float or decimal => culture.NumberFormat.NumberDecimalSeparator,
            DateTime or DateTimeOffset or DateOnly => DateTime.TryParse("03/04/2024", culture, out var day) ? day : null,
            _ => null,
        };

        string? Format(Type? value)
        {
            try
            {
                value ??= type;
                return Samples.GetValueOrDefault(Nullable.GetUnderlyingType(value) ?? value)
                    ?.ToString(parameters is [.., { Name: "format" }] ? before as string : null, culture);
            }
            catch (FormatException)
            {
                return null;
            }
        }
    }
}
