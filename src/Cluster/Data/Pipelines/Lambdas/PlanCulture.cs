using System.Globalization;
using System.Reflection;

namespace Cluster.Data.Pipelines;

/// <summary>
/// The culture of the program that wrote a plan. A name is not enough: programs and users edit formats, and systems differ in them.
/// </summary>
/// <param name="Name">The culture's name, which decides how strings are compared and cased.</param>
/// <param name="Calendar">The name of the calendar's type.</param>
/// <param name="Formats">The properties of the number and date formats, by name. A value that is no array has one element.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.PlanCulture")]
internal sealed record PlanCulture(
    [property: Id(0)] string Name, [property: Id(1)] string Calendar, [property: Id(2)] Dictionary<string, string[]> Formats)
{
    /// <summary>Describes the current culture. Returns null for the invariant one.</summary>
    public static PlanCulture? OfProgram()
    {
        var culture = CultureInfo.CurrentCulture;
        return Cultures.Describe(culture) == Cultures.Describe(CultureInfo.InvariantCulture)
            ? null
            : new(
                culture.Name,
                culture.DateTimeFormat.Calendar.GetType().Name,
                SettingsOf(culture).ToDictionary(setting => setting.Property.Name, setting => TextsOf(setting.Owner, setting.Property)));
    }

    /// <exception cref="ClusterException">This process lacks the culture.</exception>
    public CultureInfo Create()
    {
        var culture = Find();
        if (Array.Find(culture.OptionalCalendars, calendar => calendar.GetType().Name == Calendar) is { } chosen)
            culture.DateTimeFormat.Calendar = chosen;

        // A setter also discards what .NET derives from the culture, such as the genitive names of months.
        foreach (var (owner, property) in SettingsOf(culture))
        {
            if (Formats.TryGetValue(property.Name, out var texts) && !texts.SequenceEqual(TextsOf(owner, property)))
                property.SetValue(owner, ValueOf(texts, property.PropertyType));
        }

        return CultureInfo.ReadOnly(culture);
    }

    private CultureInfo Find()
    {
        try
        {
            return new CultureInfo(Name, useUserOverride: false);
        }
        catch (CultureNotFoundException)
        {
            throw new ClusterException(
                $"Functions run under the culture of their program, {Name}, which a silo lacks. Install libicu there, and turn off "
                + "InvariantGlobalization and DOTNET_SYSTEM_GLOBALIZATION_INVARIANT. Or set CultureInfo.CurrentCulture to "
                + "CultureInfo.InvariantCulture before you start the job or a new stream.");
        }
    }

    /// <summary>The full pattern comes last, because it follows the other patterns unless it is set.</summary>
    private static IEnumerable<(object Owner, PropertyInfo Property)> SettingsOf(CultureInfo culture) =>
        from owner in new object[] { culture.NumberFormat, culture.DateTimeFormat, culture.DateTimeFormat.Calendar }
        from property in owner.GetType().GetProperties(BindingFlags.Instance | BindingFlags.Public)
        where property.CanWrite && property.PropertyType != typeof(Calendar)
        orderby property.Name == nameof(DateTimeFormatInfo.FullDateTimePattern)
        select (owner, property);

    private static string[] TextsOf(object owner, PropertyInfo property)
    {
        var value = property.GetValue(owner);
        var values = value as Array ?? new[] { value };
        return [.. values.Cast<object>().Select(one => Convert.ToString(one, CultureInfo.InvariantCulture)!)];
    }

    private static object ValueOf(string[] texts, Type type) =>
        type == typeof(string[]) ? texts
        : type == typeof(int[]) ? Array.ConvertAll(texts, text => int.Parse(text, CultureInfo.InvariantCulture))
        : type.IsEnum ? Enum.Parse(type, texts[0])
        : Convert.ChangeType(texts[0], type, CultureInfo.InvariantCulture);
}
