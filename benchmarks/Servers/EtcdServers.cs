using System.Net.Http.Json;
using System.Text.Json;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Servers;

/// <summary>Three etcd nodes with a folder each, on loopback unless they have hosts.</summary>
internal sealed class EtcdServers(IReadOnlyList<RemoteHost>? hosts = null) : IAsyncDisposable
{
    private readonly List<ServerProcess> _servers = [];
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(30) };
    private int[] _ports = [];
    private string _folder = "";

    public IEnumerable<int> ProcessIds => _servers.Select(server => server.Id);

    public string FolderOf(int node) => Path.Combine(_folder, $"etcd-{node}");

    /// <summary>Starts the nodes and returns their addresses. Prints a message and returns null if etcd is not installed.</summary>
    public async Task<IReadOnlyList<Uri>?> StartAsync(DirectoryInfo folder, CancellationToken cancellationToken)
    {
        if (ServerProcess.Find("etcd") is null)
        {
            Console.WriteLine("etcd is not installed here: it is left out.");
            return null;
        }

        (_ports, _folder) = ([.. FreePorts.Take(6)], folder.FullName);
        await StartAllAsync(cancellationToken);
        return [.. Enumerable.Range(0, 3).Select(node => new Uri(ClientUrl(node)))];
    }

    /// <summary>Starts all nodes, with their existing data if they have any.</summary>
    public async Task StartAllAsync(CancellationToken cancellationToken)
    {
        _servers.AddRange(Enumerable.Range(0, 3).Select(node => Start(node, "new")));
        await Task.WhenAll(_servers.Select((server, node) => server.ListensAsync(_ports[node], cancellationToken, AddressOf(node))));
    }

    /// <summary>Waits for the election, and returns the leader's address.</summary>
    public async Task<Uri> FindLeaderAsync(CancellationToken cancellationToken)
    {
        for (var node = 0; ; node = (node + 1) % _servers.Count)
        {
            var status = await PostAsync("maintenance/status", new { }, cancellationToken, node);
            var own = status.GetProperty("header").GetProperty("member_id").GetString();
            if (status.TryGetProperty("leader", out var leader) && leader.GetString() == own)
                return new Uri(ClientUrl(node));
        }
    }

    public async Task KillAllAsync()
    {
        foreach (var server in _servers)
            await server.DisposeAsync();

        _servers.Clear();
    }

    /// <summary>Kills the last node, deletes its data, and replaces its member by a new one, as etcd requires.</summary>
    public async Task LoseDiskAsync(CancellationToken cancellationToken)
    {
        var members = (await PostAsync("cluster/member/list", new { }, cancellationToken)).GetProperty("members").EnumerateArray();
        var id = members.Single(member => member.GetProperty("name").GetString() == "n2").GetProperty("ID").GetString();
        await _servers[2].DisposeAsync();
        _servers.RemoveAt(2);
        Directory.Delete(FolderOf(2), recursive: true);

        // Allow time for an election, in case the killed node was the leader.
        await Task.Delay(TimeSpan.FromSeconds(5), cancellationToken);
        await PostAsync("cluster/member/remove", new { ID = id }, cancellationToken);
        await PostAsync("cluster/member/add", new { peerURLs = new[] { PeerUrl(2) } }, cancellationToken);
    }

    /// <summary>Starts the node that has lost its disk.</summary>
    public Task StartEmptyAsync(CancellationToken cancellationToken)
    {
        _servers.Add(Start(2, "existing"));
        return _servers[2].ListensAsync(_ports[2], cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await KillAllAsync();
        _http.Dispose();
    }

    private string AddressOf(int node) => hosts?[node].Address ?? "127.0.0.1";

    private string ClientUrl(int node) => $"http://{AddressOf(node)}:{_ports[node]}";

    private string PeerUrl(int node) => $"http://{AddressOf(node)}:{_ports[node + 3]}";

    private ServerProcess Start(int node, string state)
    {
        var command = hosts?[node].Running(CommandOf(node, state)) ?? CommandOf(node, state);
        return ServerProcess.Start(command[0], command[1..]);
    }

    private string[] CommandOf(int node, string state) =>
    [
        ServerProcess.Find("etcd")!,
        "--name", $"n{node}", "--data-dir", FolderOf(node), "--log-level", "error",
        "--listen-client-urls", ClientUrl(node), "--advertise-client-urls", ClientUrl(node),
        "--listen-peer-urls", PeerUrl(node), "--initial-advertise-peer-urls", PeerUrl(node),
        "--initial-cluster", string.Join(',', Enumerable.Range(0, 3).Select(peer => $"n{peer}={PeerUrl(peer)}")),
        "--initial-cluster-state", state,
    ];

    private async Task<JsonElement> PostAsync(string path, object request, CancellationToken cancellationToken, int node = 0)
    {
        var url = $"{ClientUrl(node)}/v3/{path}";
        using var answer = await _http.PostAsJsonAsync(url, request, JsonSerializerOptions.Default, cancellationToken);
        return await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(cancellationToken);
    }
}
