// See die.c.
fn main() -> Result<(), &'static str> {
    let words: Vec<String> = std::env::args().collect();
    std::thread::sleep(std::time::Duration::from_secs(2));
    let _ = std::fs::write(format!("{}/file", words[2]), "");
    match words[1].as_str() {
        "memory" => unsafe { std::ptr::write_volatile(16 as *mut u8, 1) },
        "panic" => panic!("the reason"),
        "error" => return Err("the reason"),
        _ => assert!(std::thread::spawn(|| panic!("handled")).join().is_err()),
    }
    Ok(())
}
