using System.Text.Json;

namespace ClusterActors.PackageTests.Kanban;

/// <summary>One user's page of the sample Kanban. It has the script <c>probe.js</c> besides its own.</summary>
internal sealed class KanbanPage(BrowserTab tab, bool isPhone) : IDisposable
{
    public BrowserTab Tab => tab;

    public static async Task<KanbanPage> SignInAsync(Browser browser, KanbanFleet fleet, string name, string tenant, bool isPhone = false)
    {
        // Each host name has its own cookies, and Chromium resolves all of these to loopback.
        var page = new KanbanPage(await browser.OpenAsync($"http://{name}.{tenant}.localhost:{fleet.Balancer.Port}/"), isPhone);
        await page.Tab.SendAsync("Emulation.setDeviceMetricsOverride", new { width = WidthOf(isPhone), height = 800, deviceScaleFactor = 1, mobile = isPhone });
        await page.Tab.SendAsync("Emulation.setTouchEmulationEnabled", new { enabled = isPhone });
        await page.TypeAsync("[name=tenant]", tenant);
        await page.SubmitAsync("[name=name]", name);
        await page.Tab.HoldsAcrossLoadsAsync("document.querySelector('.boards') !== null");
        return page;
    }

    /// <summary>Creates a board with one more member, whose page opens it too. Returns its id.</summary>
    public async Task<string> ShareBoardAsync(KanbanPage other, string name)
    {
        await SubmitAsync("[name=board]", "Launch");
        await tab.ClickAsync(".members");
        await SubmitAsync("[name=member]", name);
        await tab.HoldsAsync("document.querySelectorAll('.member-list li').length === 2");
        await tab.ClickAsync("dialog .close");
        await other.Tab.ClickAsync(".boards li a");
        await other.ShowsAsync(".board h1", "Launch");
        return await tab.RunAsync("location.hash.slice(1)");
    }

    /// <summary>Replaces the text of a field.</summary>
    public async Task TypeAsync(string field, string text)
    {
        await tab.SendAsync("Page.bringToFront", new { });
        await tab.HoldsAsync($"document.querySelector('{field}')?.checkVisibility()");
        await tab.RunAsync($"(field => (field.focus(), field.select()))(document.querySelector('{field}'))");
        await tab.SendAsync("Input.insertText", new { text });
    }

    public async Task SubmitAsync(string field, string text)
    {
        await TypeAsync(field, text);
        await tab.RunAsync($"document.querySelector('{field}').form.requestSubmit()");
    }

    public async Task CommentAsync(string text)
    {
        await tab.PressAsync(".tabs button", "Comments");
        await SubmitAsync("[name=comment]", text);
        await tab.PressAsync(".tabs button", "Cards");
    }

    public async Task PressKeyAsync(string key)
    {
        await tab.SendAsync("Input.dispatchKeyEvent", new { type = "keyDown", key });
        await tab.SendAsync("Input.dispatchKeyEvent", new { type = "keyUp", key });
    }

    /// <summary>Drags a card to the top of a neighbouring column: on a phone with a finger, and otherwise with the mouse.</summary>
    public async Task DragAsync(string title, int column)
    {
        await tab.SendAsync("Page.bringToFront", new { });
        var (card, target) = ($"probe.card('{title}')", $"document.querySelectorAll('.column')[{column}]");
        await tab.HoldsAsync($"{card}?.checkVisibility()");

        // Other calls keep moving cards, so the pointer may have taken another one. Escape puts that one back.
        await Eventually.HoldsAsync(
            async () =>
            {
                await tab.RunAsync($"{card}.scrollIntoView({{ block: 'center', inline: 'center' }})");
                await DrawnAsync();
                var (x, y) = await CenterAsync($"{card}.querySelector('.grip')");
                await PointerAsync("mousePressed", "touchStart", x, y);
                await PointerAsync("mouseMoved", "touchMove", x - 20, y);
                await DrawnAsync();
                if (await tab.RunAsync($"{card}.dataset.dragged") == "true")
                    return true;
                await PressKeyAsync("Escape");
                await PointerAsync("mouseReleased", "touchEnd", x - 20, y);
                return false;
            },
            () => $"the pointer holds the card {title}");

        // While the middle of that column is outside the screen or near its edge, the pointer waits at the edge, where the page scrolls.
        await tab.RunAsync($"{target}.querySelector('ol').scrollTop = 0");
        var width = WidthOf(isPhone);
        (double X, double Y) drop = default;
        await Eventually.HoldsAsync(
            async () =>
            {
                drop = await CenterAsync($"{target}.querySelector('h2')");
                var x = drop.X < 60 ? 10 : drop.X > width - 60 ? width - 10 : drop.X;
                await PointerAsync("mouseMoved", "touchMove", x, drop.Y);
                await DrawnAsync();
                return x == drop.X && await tab.RunAsync($"{target}.querySelector('[data-drop=true]') !== null") == "true";
            },
            () => $"the card {title} is over column {column}");
        await PointerAsync("mouseReleased", "touchEnd", drop.X, drop.Y);
        await tab.HoldsAsync($"{target}.contains({card})");
    }

    public Task ShowsAsync(string selector, string text) => Eventually.HoldsAsync(
        async () => await TextAsync(selector) == text, () => $"{selector} shows \"{text}\"");

    /// <summary>Returns the texts of all matching elements, with commas between them.</summary>
    public Task<string> TextAsync(string selector) => tab.RunAsync($"[...document.querySelectorAll('{selector}')].map(each => each.textContent)");

    /// <summary>Waits for the promise of a script, and returns its result as text.</summary>
    public async Task<string> AwaitAsync(string script)
    {
        var reply = await tab.SendAsync("Runtime.evaluate", new { expression = $"{script}.then(String)", awaitPromise = true });
        return (string?)reply["result"]?["result"]?["value"] ?? throw new InvalidOperationException($"{script}: {reply}");
    }

    public void Dispose() => tab.Dispose();

    private static int WidthOf(bool isPhone) => isPhone ? 390 : 1280;

    // The page reads the pointer in one frame, and React renders the result before the next one.
    private Task<string> DrawnAsync() =>
        AwaitAsync("new Promise(resolve => requestAnimationFrame(() => requestAnimationFrame(() => requestAnimationFrame(resolve))))");

    private async Task<(double X, double Y)> CenterAsync(string element)
    {
        var point = JsonElement.Parse(
            await tab.RunAsync($"(box => JSON.stringify([box.x + box.width / 2, box.y + box.height / 2]))({element}.getBoundingClientRect())"));
        return (point[0].GetDouble(), point[1].GetDouble());
    }

    private async Task PointerAsync(string mouse, string touch, double x, double y)
    {
        if (isPhone)
            await tab.SendAsync("Input.dispatchTouchEvent", new { type = touch, touchPoints = touch == "touchEnd" ? [] : new[] { new { x, y } } });
        else
            await tab.SendAsync("Input.dispatchMouseEvent", new { type = mouse, x, y, button = "left", clickCount = 1 });
    }
}
