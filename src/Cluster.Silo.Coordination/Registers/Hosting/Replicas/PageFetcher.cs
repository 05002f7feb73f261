using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>
/// Fetches the pages of a transfer. It skips an unresponsive source while others send pages, because each page would wait for its timeout.
/// </summary>
/// <param name="transfer">The transfer.</param>
/// <param name="fetch">Calls a source. Returns null if the source does not respond.</param>
internal sealed class PageFetcher(StateTransfer transfer, Func<string, FetchRequest, Task<FetchResponse?>> fetch)
{
    private readonly HashSet<string> _unresponsive = new(StringComparer.Ordinal);

    /// <summary>Adds the next pages to the transfer. Returns false if all unfinished sources were asked, and none sent a page.</summary>
    public async Task<bool> NextAsync()
    {
        var skipsSources = _unresponsive.Count > 0;
        if (await FetchRoundAsync())
            return true;
        _unresponsive.Clear();
        return skipsSources && await NextAsync();
    }

    private async Task<bool> FetchRoundAsync()
    {
        var requests = transfer.Outstanding.Where(next => !_unresponsive.Contains(next.Source)).ToArray();
        var responses = await Task.WhenAll(requests.Select(next => fetch(next.Source, next.Request)));
        var hasPage = false;
        foreach (var ((source, request), response) in requests.Zip(responses))
        {
            if (response is null)
                _unresponsive.Add(source);
            else
                hasPage |= transfer.TryAdd(source, request, response);
        }

        return hasPage;
    }
}
