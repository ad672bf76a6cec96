// A clusckpt-adapter/1 adapter. This file is the protocol; Cluster.cs is the class to replace.
//   dotnet build --output out
//   clusckpt conform -- dotnet out/Adapter.dll
// Not supported: other calls, registry views, dependencies, possible owners and key containers.
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

sealed class Protocol
{
    // The calls that the adapter declares, each with the parameters that it supports.
    static readonly Dictionary<string, string[]> Calls = new()
    {
        ["RegSetValueEx"] = ["node", "key", "name", "value"],
        ["RegDeleteValue"] = ["node", "key", "name"],
        ["OnlineClusterResource"] = ["resource"],
        ["OfflineClusterResource"] = ["resource"],
        ["MoveClusterGroup"] = ["group", "node"],
        ["CaptureDelayPasses"] = [],
    };

    // Not NotSupportedException: .NET throws that for bugs too, and a refusal would hide them.
    sealed class Unsupported() : Exception("not supported");

    Cluster cluster = new();

    static void Main()
    {
        // The console would use a code page, and Encoding.UTF8 writes a byte order mark.
        var utf8 = new UTF8Encoding(false);
        using var input = new StreamReader(Console.OpenStandardInput(), utf8);
        using var output = new StreamWriter(Console.OpenStandardOutput(), utf8);
        Console.SetOut(Console.Error); // Logging must not get between the responses.
        var protocol = new Protocol();
        while (input.ReadLine() is { } line)
        {
            var request = JsonNode.Parse(line)!.AsObject();
            var response = protocol.Respond(request);
            if (request.ContainsKey("id")) output.WriteLine(JsonSerializer.Serialize(response));
            output.Flush();
            if (Text(request, "method") == "shutdown") return;
        }
    }

    object Respond(JsonObject request)
    {
        var id = request["id"];
        try
        {
            var result = Handle(Text(request, "method"), Members(request["params"]));
            return new { jsonrpc = "2.0", id, result };
        }
        catch (Exception error)
        {
            if (error is not Unsupported) Console.Error.WriteLine(error);
            var code = error is Unsupported ? -32602 : -32603;
            return new { jsonrpc = "2.0", id, error = new { code, message = error.Message } };
        }
    }

    object? Handle(string method, JsonObject given) => method switch
    {
        "initialize" => new
        {
            protocol = "clusckpt-adapter/1",
            implementation = new { name = "C# example" },
            calls = Calls.Keys,
            observes = new[] { "states", "owners", "registry", "stored" },
            whole_trees = true,
        },
        "reset" => Reset(given),
        "observe" => Observe(given),
        "shutdown" => null,
        _ => new { returned = Call(method, given) },
    };

    int Call(string method, JsonObject given)
    {
        if (!Calls.TryGetValue(method, out var names)) throw new Unsupported();
        if (!Names(given).ToHashSet().SetEquals(names)) throw new Unsupported();
        string Get(string name) => Text(given, name);
        return method switch
        {
            "RegSetValueEx" =>
                cluster.SetValue(Get("node"), Get("key"), Get("name"), given["value"]!),
            "RegDeleteValue" => cluster.DeleteValue(Get("node"), Get("key"), Get("name")),
            "OnlineClusterResource" => cluster.Online(Get("resource")),
            "OfflineClusterResource" => cluster.Offline(Get("resource")),
            "MoveClusterGroup" => cluster.Move(Get("group"), Get("node")),
            "CaptureDelayPasses" => cluster.WaitForCaptures(),
            _ => throw new Unsupported(),
        };
    }

    object? Reset(JsonObject given)
    {
        var design = given["cluster"]!;
        RequireOnly(given, "cluster", "registry");
        foreach (var resource in Items(design["resources"]))
        {
            RequireOnly(resource, "name", "group", "registry_checkpoints");
            foreach (var root in Items(resource!["registry_checkpoints"])) RequireOnly(root, "key");
        }
        cluster = new Cluster();
        var nodes = Texts(design["nodes"]).ToList();
        nodes.ForEach(cluster.AddNode);
        foreach (var (node, tree) in Members(given["registry"]))
        {
            foreach (var (key, values) in Members(tree))
            {
                cluster.CreateKey(node, key);
                foreach (var (name, value) in Members(values))
                    cluster.SetValue(node, key, name, value!);
            }
        }
        foreach (var group in Items(design["groups"]))
            cluster.AddGroup(Text(group, "name"), (string?)group!["owner"] ?? nodes[0]);
        foreach (var resource in Items(design["resources"]))
        {
            var roots = Items(resource!["registry_checkpoints"]).Select(root => Text(root, "key"));
            cluster.AddResource(Text(resource, "name"), Text(resource, "group"), roots);
        }
        return null;
    }

    object Observe(JsonObject asked) => new
    {
        states = Map(Texts(asked["states"]).Where(cluster.HasResource), cluster.State),
        owners = Map(Texts(asked["owners"]), cluster.Owner),
        registry = Map(
            Names(asked["registry"]),
            node => cluster.ReadTrees(node, Names(asked["registry"]![node]))),
        stored = Map(
            Names(asked["stored"]),
            name => Map(Names(asked["stored"]![name]), root => cluster.StoredCopy(name, root))),
    };

    static void RequireOnly(JsonNode? json, params string[] supported)
    {
        if (Names(json).Except(supported).Any()) throw new Unsupported();
    }

    static Dictionary<string, T> Map<T>(IEnumerable<string> names, Func<string, T> read) =>
        names.ToDictionary(name => name, read);

    // A request leaves out every empty object and list.
    static JsonObject Members(JsonNode? json) => json?.AsObject() ?? [];
    static JsonArray Items(JsonNode? json) => json?.AsArray() ?? [];
    static IEnumerable<string> Names(JsonNode? json) => Members(json).Select(pair => pair.Key);
    static IEnumerable<string> Texts(JsonNode? json) => Items(json).Select(item => (string)item!);
    static string Text(JsonNode? json, string name) => (string)json![name]!;
}
