using System.Globalization;

namespace Cluster;

/// <summary>
/// Makes a culture the current one until it is disposed, also in the tasks that start meanwhile. The language of messages is invariant.
/// </summary>
internal readonly struct CultureScope : IDisposable
{
    private readonly (CultureInfo Formats, CultureInfo Texts) _before = (CultureInfo.CurrentCulture, CultureInfo.CurrentUICulture);

    public CultureScope(CultureInfo culture) => Set(culture, CultureInfo.InvariantCulture);

    public void Dispose() => Set(_before.Formats, _before.Texts);

    private static void Set(CultureInfo formats, CultureInfo texts)
    {
        if (!ReferenceEquals(CultureInfo.CurrentCulture, formats) || !ReferenceEquals(CultureInfo.CurrentUICulture, texts))
            (CultureInfo.CurrentCulture, CultureInfo.CurrentUICulture) = (formats, texts);
    }
}
