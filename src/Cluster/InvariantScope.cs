using System.Globalization;

namespace Cluster;

/// <summary>Makes the invariant culture the current one until it is disposed, also in the tasks that start meanwhile.</summary>
internal readonly struct InvariantScope : IDisposable
{
    private readonly (CultureInfo Formats, CultureInfo Texts) _before = (CultureInfo.CurrentCulture, CultureInfo.CurrentUICulture);

    public InvariantScope() => Set(CultureInfo.InvariantCulture, CultureInfo.InvariantCulture);

    public void Dispose() => Set(_before.Formats, _before.Texts);

    private static void Set(CultureInfo formats, CultureInfo texts)
    {
        if (!ReferenceEquals(CultureInfo.CurrentCulture, formats) || !ReferenceEquals(CultureInfo.CurrentUICulture, texts))
            (CultureInfo.CurrentCulture, CultureInfo.CurrentUICulture) = (formats, texts);
    }
}
