// blocks HOW: three threads book seats. With `racy`, they leave the lock between the check and the booking.
use std::sync::Mutex;
use std::time::Duration;

static SEATS: Mutex<Vec<u32>> = Mutex::new(Vec::new());

fn book(seat: u32, racy: bool) {
    let mut seats = SEATS.lock().unwrap();
    if seats.contains(&seat) {
        return;
    }
    if racy {
        drop(seats);
        seats = SEATS.lock().unwrap();
    }
    if seats.contains(&seat) {
        println!("LOST");
    }
    seats.push(seat);
}

fn main() {
    let racy = std::env::args().any(|word| word == "racy");
    println!("adding");
    for _ in 0..3 {
        std::thread::spawn(move || {
            let start = std::time::Instant::now();
            while start.elapsed().as_secs() < 1 {
                std::thread::sleep(Duration::from_millis(7));
                book(start.elapsed().as_millis() as u32 / 20, racy);
            }
        });
    }
    std::thread::sleep(Duration::MAX);
}
